package io.tidemark.raftcore.ratis.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;

/**
 * Pauses after attempts that failed in a row: 10 ms at first, half a second at last. Thread-safe.
 */
final class ReplicationBackoff {
  private static final int SHORT_DELAY_ATTEMPTS = 20;
  private static final int MEDIUM_DELAY_ATTEMPTS = 70;

  @GuardedBy("this")
  private long consecutiveFailures;

  @GuardedBy("this")
  private long untilNanos = System.nanoTime();

  /** Begins a pause; tells whether this was the first failure of its row. */
  synchronized boolean recordFailure() {
    long millis =
        consecutiveFailures < SHORT_DELAY_ATTEMPTS
            ? 10
            : consecutiveFailures < MEDIUM_DELAY_ATTEMPTS ? 100 : 500;
    untilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    return ++consecutiveFailures == 1;
  }

  /** The row is over; a pause that has begun goes on. */
  synchronized void recordSuccess() {
    consecutiveFailures = 0;
  }

  /** What is left of the pause; 0 without one. */
  synchronized long remainingNanos() {
    return Math.max(0, untilNanos - System.nanoTime());
  }
}
