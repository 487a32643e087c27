/**
 * Metrics of the Raft log, snapshots and peers, and the bridge that exports Ratis's metrics to the
 * member's Dropwizard registry. Ratis finds the bridge through {@code ServiceLoader}. All classes
 * are thread-safe.
 */
@NullMarked
package io.tidemark.raftcore.metrics;

import org.jspecify.annotations.NullMarked;
