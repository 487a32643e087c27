/**
 * Takes, stores and prunes the snapshots that Ratis sends to followers. Checkpoints are taken and
 * published on the background thread.
 */
@NullMarked
package io.tidemark.raftcore.snapshot;

import org.jspecify.annotations.NullMarked;
