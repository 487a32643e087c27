package io.tidemark.raftcore.ratis.election;

import java.time.Duration;

/**
 * Tells a leader when to step down for want of a majority: after one and a half election timeouts
 * of silence. etcd takes between one and two.
 *
 * <p>Asked once in each heartbeat interval. Thread: timer. Times are of {@link System#nanoTime}.
 */
final class CheckQuorumTimer {
  private final Duration silence;
  private final long heartbeatNanos;

  /** Time for answers to come in; at least two heartbeat intervals. */
  private final long graceNanos;

  private long ledTerm = -1;
  private long lastNanos;
  private long calmUntilNanos;

  CheckQuorumTimer(Duration heartbeat, Duration election) {
    this.silence = election.multipliedBy(3).dividedBy(2);
    this.heartbeatNanos = heartbeat.toNanos();
    this.graceNanos = election.toNanos() / 2;
  }

  /** Who hasn't answered for so long doesn't count. */
  Duration silence() {
    return silence;
  }

  /**
   * Whether silence means anything at this look.
   *
   * @param term that this member leads
   */
  boolean judges(long now, long term) {
    boolean slept = now - lastNanos > heartbeatNanos + graceNanos;
    lastNanos = now;
    if (term != ledTerm) {
      // A fresh leadership: its lines to the followers may not even exist yet.
      ledTerm = term;
      calmUntilNanos = now + silence.toNanos();
    }
    if (slept && now + graceNanos - calmUntilNanos > 0) {
      calmUntilNanos = now + graceNanos; // nobody was asked meanwhile
    }
    return now - calmUntilNanos >= 0;
  }

  /** Stepping down has begun, which takes a moment. */
  void onLost(long now) {
    calmUntilNanos = now + graceNanos;
  }
}
