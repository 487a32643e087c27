/**
 * Metrics of the write path, Raft log, snapshots and peers, and the bridge that exports Ratis
 * metrics to the member's Dropwizard registry.
 *
 * <p>Ratis finds the bridge through {@code ServiceLoader}. All classes are thread-safe and may be
 * called from any Ratis thread.
 */
@NullMarked
package io.tidemark.raftcore.metrics;

import org.jspecify.annotations.NullMarked;
