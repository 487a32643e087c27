package io.tidemark.raftcore.readindex;

/**
 * Indicates that a request needs the leader and this member is not, or is no longer, the leader.
 */
public final class NotLeaderException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates the exception without a stack trace, since it is an expected outcome. */
  public NotLeaderException() {
    super("not the leader", null, false, false);
  }
}
