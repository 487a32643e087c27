package io.tidemark.raftcore.readindex;

/**
 * The leader's replication stream to one follower, as used for ReadIndex heartbeats. It lasts at
 * most one term. A replacement stream to the same follower is a different object, so instances are
 * compared by identity.
 */
public interface HeartbeatTarget {
  /** Returns the follower's peer ID. */
  String id();

  /**
   * Returns the call ID of the next AppendEntries request on this stream. It increases by one per
   * request.
   */
  long nextCallId();

  /**
   * Requests an immediate heartbeat, without blocking. The trigger may be lost if a request is
   * being sent concurrently.
   */
  void triggerHeartbeat();
}
