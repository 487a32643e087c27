/**
 * Raft's ReadIndex protocol: the leader confirms its commit index with a heartbeat quorum, and the
 * reading member waits until it has applied that index. Callers never block.
 */
@NullMarked
package io.tidemark.raftcore.readindex;

import org.jspecify.annotations.NullMarked;
