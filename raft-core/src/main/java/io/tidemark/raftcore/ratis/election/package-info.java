/**
 * Elections and leadership changes: durable votes, pre-vote throttling, CheckQuorum and leadership
 * transfer.
 *
 * <p>Ratis itself campaigns ({@code LeaderElection}) and decides whether to grant a vote or a
 * pre-vote ({@code VoteContext}), including the check that the candidate's log is up to date. In
 * etcd-raft these are {@code campaign}, {@code MsgVote}, {@code MsgPreVote} and {@code isUpToDate}.
 */
@NullMarked
package io.tidemark.raftcore.ratis.election;

import org.jspecify.annotations.NullMarked;
