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
  static final int IN_A_ROW = 5;
  public static final Duration REST = Duration.ofSeconds(30);

  private int failures;
  private long failedAtNanos;

  /** Whether a transfer may begin. */
  public boolean allows(long now) {
    return failures < IN_A_ROW || now - failedAtNanos >= REST.toNanos();
  }

  /** A transfer has failed; tells whether a rest begins. */
  public boolean failed(long now) {
    failures = Math.min(failures + 1, IN_A_ROW);
    failedAtNanos = now;
    return failures == IN_A_ROW;
  }

  /** The follower has a snapshot. */
  public void succeeded() {
    failures = 0;
  }
}
