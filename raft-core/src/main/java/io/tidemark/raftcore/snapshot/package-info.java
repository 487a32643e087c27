/**
 * Takes, stores and prunes Raft snapshots, and sends and receives their chunks in the
 * InstallSnapshot RPC. Checkpoints are taken and published on the background thread.
 */
@NullMarked
package io.tidemark.raftcore.snapshot;

import org.jspecify.annotations.NullMarked;
