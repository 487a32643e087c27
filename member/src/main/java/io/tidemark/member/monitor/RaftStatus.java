package io.tidemark.member.monitor;

import java.time.Duration;

/**
 * The local status of a member. The fields are not read atomically.
 *
 * @param memberId the ID of this member
 * @param leaderId the ID of the current leader, or 0 if there is none
 * @param term the current Raft term
 * @param commitIndex the local commit index
 * @param appliedIndex the index of the last entry applied to the store
 * @param isLearner whether this member is a learner
 * @param leaderCommitIndex the commit index last received from the leader
 * @param leaderCommitAge the time since {@code leaderCommitIndex} was received; a lag computed from
 *     that index is meaningful only if this is small
 * @param appliedRevision the current revision of the store
 * @param dispatchedRevision the last revision dispatched to watchers
 * @param dbSize the allocated size of the store in bytes
 * @param dbSizeInUse the number of those bytes in use
 */
public record RaftStatus(
    long memberId,
    long leaderId,
    long term,
    long commitIndex,
    long appliedIndex,
    boolean isLearner,
    long leaderCommitIndex,
    Duration leaderCommitAge,
    long appliedRevision,
    long dispatchedRevision,
    long dbSize,
    long dbSizeInUse) {}
