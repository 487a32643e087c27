/**
 * The replicated feature level, which lets members of different releases apply a log identically.
 *
 * <p>The outcome of an entry depends on the level at its index, never on the build that applies it.
 * The level starts at 1, is raised by a log entry once all members support the next one, and is
 * never lowered. Compare etcd's cluster version and Kafka's {@code metadata.version}. {@code
 * CONTRIBUTING.md} describes how to add a level.
 */
@NullMarked
package io.tidemark.statemachine.feature;

import org.jspecify.annotations.NullMarked;
