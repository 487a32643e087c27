package io.tidemark.raftcore.ratis.log;

/**
 * What Ratis tells beside entries. Called on Ratis threads, some under its lock: must not block.
 */
public interface RaftEventListener {
  /** A leader was elected, became ready, or this member stopped leading. */
  void onLeadershipChanged();

  /** Ratis closed the group, and nobody here asked for it. May be called more than once. */
  void onGroupClosed();

  /** Ratis, the log or the store can't go on. */
  void onFatalError(String operation, Throwable cause);
}
