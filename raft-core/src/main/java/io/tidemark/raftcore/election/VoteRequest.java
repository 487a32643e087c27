package io.tidemark.raftcore.election;

import io.tidemark.common.log.LogPosition;

/**
 * A request for a vote or a pre-vote.
 *
 * @param term the candidate's current term; as in Ratis, also for a pre-vote
 */
public record VoteRequest(long candidate, long term, LogPosition lastEntry, boolean preVote) {}
