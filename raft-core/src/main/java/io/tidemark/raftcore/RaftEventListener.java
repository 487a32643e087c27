package io.tidemark.raftcore;

/**
 * Receives leadership, shutdown and error events from Ratis. Called on Ratis threads, sometimes
 * under its server lock, so implementations must not block.
 */
public interface RaftEventListener {
  /**
   * Called when a leader is elected or becomes ready, or when this member stops being the leader.
   */
  void onLeadershipChanged();

  /** Called when Ratis closes the group unexpectedly. May be called more than once. */
  void onGroupClosed();

  /**
   * Called when Ratis, the log or the store has failed and the member must stop. Ratis goes on
   * after many failures, so this method must close the transport's sockets before it returns.
   *
   * @param operation the failed operation, such as "writing the log"
   */
  void onFatalError(String operation, Throwable cause);
}
