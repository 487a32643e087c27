package io.tidemark.member;

/**
 * Callback for errors from which a member cannot recover: a disk failure, corrupt data, or Ratis
 * closing the Raft group.
 *
 * <p>Called at most once, after the member has closed its sockets. The member never exits the
 * process itself; that is left to {@code main} or to the embedding application. May be called on
 * any thread and must not block on the member.
 */
@FunctionalInterface
public interface FatalErrorHandler {
  /**
   * Reports a fatal error.
   *
   * @param member the member's name
   * @param operation the operation that failed, for the log message
   */
  void onFatalError(String member, String operation, Throwable cause);

  /**
   * Reports that the member was removed from its cluster and has stopped serving. The default
   * implementation treats the removal as a fatal error.
   */
  default void onRemoved(String member) {
    onFatalError(
        member,
        "membership",
        new IllegalStateException("the member has been permanently removed from the cluster"));
  }
}
