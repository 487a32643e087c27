package io.tidemark.raftcore.snapshot;

import java.time.Duration;

/**
 * Limits snapshot retries to a follower that responds but never completes a transfer. After {@value
 * #MAX_CONSECUTIVE_FAILURES} consecutive failures, the follower gets only heartbeats for {@link
 * #BACKOFF} between attempts. Retries never stop, because the follower has no other way to catch
 * up.
 *
 * <p>Confined to the appender thread. Times are {@link System#nanoTime} values.
 */
public final class SnapshotRetryPolicy {
  static final int MAX_CONSECUTIVE_FAILURES = 5;
  public static final Duration BACKOFF = Duration.ofSeconds(30);

  private int failures;
  private long failedAtNanos;

  /** Returns whether a transfer may start. */
  public boolean allowsAttempt(long now) {
    return failures < MAX_CONSECUTIVE_FAILURES || now - failedAtNanos >= BACKOFF.toNanos();
  }

  /** Records a failed transfer and returns whether a backoff starts. */
  public boolean recordFailure(long now) {
    failures = Math.min(failures + 1, MAX_CONSECUTIVE_FAILURES);
    failedAtNanos = now;
    return failures == MAX_CONSECUTIVE_FAILURES;
  }

  /** Resets the failure count after a successful transfer. */
  public void recordSuccess() {
    failures = 0;
  }
}
