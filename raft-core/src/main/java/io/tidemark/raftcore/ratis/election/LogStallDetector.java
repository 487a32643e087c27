package io.tidemark.raftcore.ratis.election;

import java.time.Duration;

/**
 * Detects that the leader's disk alone holds up the cluster.
 *
 * <p>Ratis commits no entry before the leader has fsynced it, and sends heartbeats independently of
 * the disk, so such a leader would block all writes and never be replaced. etcd's leader sends
 * heartbeats from the loop that writes its WAL, and is replaced after an election timeout (etcd
 * issue 15247).
 *
 * <p>Thread: timer.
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
   * Whether the leader has been behind, without progress, for the timeout. After {@code true} the
   * timeout starts again.
   *
   * @param now of {@link System#nanoTime}
   * @param flushIndex up to which the leader has fsynced its log
   * @param behind whether a quorum without the leader has fsynced more. If the followers' disks are
   *     as slow, another leader would not help.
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
