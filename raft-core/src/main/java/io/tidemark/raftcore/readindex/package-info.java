/**
 * Linearizable reads by Raft's ReadIndex protocol: the leader confirms its commit index with a
 * heartbeat quorum, and the reading member waits until it has applied that index.
 *
 * <p>Must not touch the store. State is guarded by the named lock of each class; callers never
 * block.
 */
@NullMarked
package io.tidemark.raftcore.readindex;

import org.jspecify.annotations.NullMarked;
