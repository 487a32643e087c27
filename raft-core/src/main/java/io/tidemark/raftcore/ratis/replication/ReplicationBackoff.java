package io.tidemark.raftcore.ratis.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;

/**
 * The backoff after consecutive replication failures: 10 ms at first, then 100 ms, and finally 500
 * ms. Thread-safe.
 */
final class ReplicationBackoff {
  private static final int SHORT_DELAY_ATTEMPTS = 20;
  private static final int MEDIUM_DELAY_ATTEMPTS = 70;

  @GuardedBy("this")
  private long consecutiveFailures;

  @GuardedBy("this")
  private long untilNanos = System.nanoTime();

  /** Starts a backoff period. Returns whether this is the first failure since the last success. */
  synchronized boolean recordFailure() {
    long millis =
        consecutiveFailures < SHORT_DELAY_ATTEMPTS
            ? 10
            : consecutiveFailures < MEDIUM_DELAY_ATTEMPTS ? 100 : 500;
    untilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    return ++consecutiveFailures == 1;
  }

  /** Resets the failure count. A running backoff period is not shortened. */
  synchronized void recordSuccess() {
    consecutiveFailures = 0;
  }

  /** Returns the remaining backoff, or 0 if there is none. */
  synchronized long remainingNanos() {
    return Math.max(0, untilNanos - System.nanoTime());
  }
}
