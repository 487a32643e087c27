/**
 * Fault injection in the style of Jepsen's nemesis: a seeded fault schedule and the faults that it
 * applies to a cluster of processes.
 *
 * <p>Every fault must provide evidence that it took effect, and is healed before the next one. A
 * single thread drives the nemesis. Used by tests and by {@code scripts/chaos}.
 */
@NullMarked
package io.tidemark.tools.chaos.nemesis;

import org.jspecify.annotations.NullMarked;
