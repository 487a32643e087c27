package io.tidemark.raftcore.ratis.election;

import java.time.Duration;

/**
 * Detects that a stalled disk on the leader is blocking the cluster.
 *
 * <p>Ratis commits an entry only after the leader has fsynced it, but sends heartbeats
 * independently of the disk. A leader with a stalled disk would therefore block all writes and
 * never be replaced. This class detects the stall so that the leader can transfer leadership.
 * etcd's leader sends heartbeats from the loop that writes its WAL, and is replaced after an
 * election timeout (etcd issue 15247).
 *
 * <p>Confined to the timer thread.
 */
final class LogStallDetector {
  private static final long NOT_BEHIND = Long.MIN_VALUE;

  private final long timeoutNanos;
  private long behindAtIndex = NOT_BEHIND;
  private long sinceNanos;

  LogStallDetector(Duration timeout) {
    this.timeoutNanos = timeout.toNanos();
  }

  /**
   * Returns whether the leader has been behind, without progress, for the timeout. Returning true
   * restarts the timeout.
   *
   * @param now a {@link System#nanoTime} value
   * @param flushIndex the last index that the leader has fsynced
   * @param behind whether a quorum that excludes the leader has fsynced more; if the followers'
   *     disks are equally slow, another leader would not help
   */
  boolean checkStalled(long now, long flushIndex, boolean behind) {
    if (!behind || flushIndex != behindAtIndex) {
      behindAtIndex = behind ? flushIndex : NOT_BEHIND;
      sinceNanos = now;
      return false;
    }
    if (now - sinceNanos < timeoutNanos) {
      return false;
    }
    sinceNanos = now;
    return true;
  }
}
