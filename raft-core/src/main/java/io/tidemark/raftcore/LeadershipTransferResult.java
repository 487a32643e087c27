package io.tidemark.raftcore;

/** The result of a leadership transfer. */
public enum LeadershipTransferResult {
  /** The transferee became the leader; it may have lost leadership again since. */
  DONE,
  /** This member is not the leader. */
  NOT_LEADING,
  /** The transferee is unknown or is a learner. */
  NO_SUCH_VOTER,
  /** The transferee did not become the leader in time; it may still do so. */
  TIMED_OUT
}
