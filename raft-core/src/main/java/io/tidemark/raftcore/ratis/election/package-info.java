/**
 * Elections and leadership changes: the election timer, pre-votes and votes, CheckQuorum and
 * leadership transfer.
 *
 * <p>Ratis keeps the term, the vote and the role. This package decides when they change, by the
 * rules of etcd-raft's {@code campaign}, {@code MsgVote}, {@code MsgPreVote} and {@code isUpToDate}
 * (ADR 8).
 */
@NullMarked
package io.tidemark.raftcore.ratis.election;

import org.jspecify.annotations.NullMarked;
