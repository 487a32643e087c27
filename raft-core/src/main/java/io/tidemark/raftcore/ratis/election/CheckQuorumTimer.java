package io.tidemark.raftcore.ratis.election;

import java.time.Duration;

/**
 * Tells a leader when to step down for want of a majority: after one and a half election timeouts
 * of silence. etcd takes between one and two.
 *
 * <p>Asked once in each heartbeat interval. Thread: timer. Times are of {@link System#nanoTime}.
 */
final class CheckQuorumTimer {
  private final Duration timeout;
  private final long heartbeatNanos;

  /** Time for answers to come in; at least two heartbeat intervals. */
  private final long graceNanos;

  private long leaderTerm = -1;
  private long lastTickNanos;
  private long graceEndNanos;

  CheckQuorumTimer(Duration heartbeatInterval, Duration electionTimeout) {
    this.timeout = electionTimeout.multipliedBy(3).dividedBy(2);
    this.heartbeatNanos = heartbeatInterval.toNanos();
    this.graceNanos = electionTimeout.toNanos() / 2;
  }

  /** Who hasn't answered for so long doesn't count. */
  Duration timeout() {
    return timeout;
  }

  /**
   * Whether silence means anything at this look.
   *
   * @param term that this member leads
   */
  boolean shouldCheck(long now, long term) {
    boolean wasPaused = now - lastTickNanos > heartbeatNanos + graceNanos;
    lastTickNanos = now;
    if (term != leaderTerm) {
      // A fresh leadership: its lines to the followers may not even exist yet.
      leaderTerm = term;
      graceEndNanos = now + timeout.toNanos();
    }
    if (wasPaused && now + graceNanos - graceEndNanos > 0) {
      graceEndNanos = now + graceNanos; // nobody was asked meanwhile
    }
    return now - graceEndNanos >= 0;
  }

  /** Stepping down has begun, which takes a moment. */
  void onQuorumLost(long now) {
    graceEndNanos = now + graceNanos;
  }
}
