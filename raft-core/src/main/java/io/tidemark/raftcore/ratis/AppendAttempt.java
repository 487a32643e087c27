package io.tidemark.raftcore.ratis;

/**
 * Records whether a submitted entry reached the leader's log. A failure before the append is a
 * definite rejection; after the append, the outcome is unknown.
 */
final class AppendAttempt {
  private volatile boolean appended;

  /** Called under Ratis's log lock, just before the append. */
  void markAppended() {
    appended = true;
  }

  boolean isAppended() {
    return appended;
  }
}
