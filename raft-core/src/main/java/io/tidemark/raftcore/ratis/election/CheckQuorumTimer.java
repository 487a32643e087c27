package io.tidemark.raftcore.ratis.election;

import java.time.Duration;

/**
 * Decides when the leader runs its CheckQuorum test.
 *
 * <p>A partitioned Ratis leader does not step down while client writes keep its event queue busy,
 * so {@link LeadershipTransferManager} makes it step down after 1.5 election timeouts without
 * responses from a quorum. etcd takes between one and two. This class suspends the test while
 * followers have had no chance to respond: at the start of a term and after a process pause.
 *
 * <p>Confined to the timer thread, which calls it once per heartbeat interval. Times are {@link
 * System#nanoTime} values.
 */
final class CheckQuorumTimer {
  private final Duration timeout;
  private final long heartbeatNanos;

  /**
   * How long quorum checks are suspended after a process pause or a step-down request, so that
   * responses can arrive. At least two heartbeat intervals.
   */
  private final long graceNanos;

  private long leaderTerm = -1;
  private long lastTickNanos;
  private long graceEndNanos;

  CheckQuorumTimer(Duration heartbeatInterval, Duration electionTimeout) {
    this.timeout = electionTimeout.multipliedBy(3).dividedBy(2);
    this.heartbeatNanos = heartbeatInterval.toNanos();
    this.graceNanos = electionTimeout.toNanos() / 2;
  }

  /** Returns how long a follower counts as active after its last response. */
  Duration timeout() {
    return timeout;
  }

  /**
   * Returns whether to check the quorum on this tick; false shortly after the start of a term, a
   * process pause or a step-down request.
   *
   * @param term the term in which this member is the leader
   */
  boolean shouldCheck(long now, long term) {
    boolean wasPaused = now - lastTickNanos > heartbeatNanos + graceNanos;
    lastTickNanos = now;
    if (term != leaderTerm) {
      // The first response takes two messages and perhaps an fsync, each up to an election timeout.
      leaderTerm = term;
      graceEndNanos = now + 2 * timeout.toNanos();
    }
    if (wasPaused && now + graceNanos - graceEndNanos > 0) {
      graceEndNanos = now + graceNanos; // no heartbeats were sent during the pause
    }
    return now - graceEndNanos >= 0;
  }

  /**
   * Suspends quorum checks briefly, so that the asynchronous step-down is not requested again while
   * it is in progress.
   */
  void onQuorumLost(long now) {
    graceEndNanos = now + graceNanos;
  }
}
