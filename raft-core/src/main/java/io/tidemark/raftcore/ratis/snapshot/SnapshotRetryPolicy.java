package io.tidemark.raftcore.ratis.snapshot;

import java.time.Duration;

/**
 * Bounds what a follower costs that is there, is sent snapshots and never has one in the end: after
 * so many transfers in a row it gets only heartbeats for a while. It isn't given up, since nothing
 * else would bring it back.
 *
 * <p>Thread: its appender's own. Times are of {@link System#nanoTime}.
 */
public final class SnapshotRetryPolicy {
  static final int MAX_CONSECUTIVE_FAILURES = 5;
  public static final Duration BACKOFF = Duration.ofSeconds(30);

  private int failures;
  private long failedAtNanos;

  /** Whether a transfer may begin. */
  public boolean allowsAttempt(long now) {
    return failures < MAX_CONSECUTIVE_FAILURES || now - failedAtNanos >= BACKOFF.toNanos();
  }

  /** A transfer has failed; tells whether a rest begins. */
  public boolean recordFailure(long now) {
    failures = Math.min(failures + 1, MAX_CONSECUTIVE_FAILURES);
    failedAtNanos = now;
    return failures == MAX_CONSECUTIVE_FAILURES;
  }

  /** The follower has a snapshot. */
  public void recordSuccess() {
    failures = 0;
  }
}
