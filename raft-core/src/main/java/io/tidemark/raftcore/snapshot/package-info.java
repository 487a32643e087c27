/**
 * Manages the store's directories, its checkpoints, and the snapshots that Ratis sends to
 * followers.
 *
 * <p>Checkpoints are taken and published on the background thread. A received snapshot replaces the
 * store on the apply thread.
 */
@NullMarked
package io.tidemark.raftcore.snapshot;

import org.jspecify.annotations.NullMarked;
