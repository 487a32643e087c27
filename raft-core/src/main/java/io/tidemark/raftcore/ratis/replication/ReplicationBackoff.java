package io.tidemark.raftcore.ratis.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;

/**
 * Pauses after attempts that failed in a row: 10 ms at first, half a second at last. Thread-safe.
 */
final class ReplicationBackoff {
  private static final int QUICK_ATTEMPTS = 20;
  private static final int SLOWER_ATTEMPTS = 70;

  @GuardedBy("this")
  private long failures;

  @GuardedBy("this")
  private long untilNanos = System.nanoTime();

  /** Begins a pause; tells whether this was the first failure of its row. */
  synchronized boolean failed() {
    long millis = failures < QUICK_ATTEMPTS ? 10 : failures < SLOWER_ATTEMPTS ? 100 : 500;
    untilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    return ++failures == 1;
  }

  /** The row is over; a pause that has begun goes on. */
  synchronized void succeeded() {
    failures = 0;
  }

  /** What is left of the pause; 0 without one. */
  synchronized long leftNanos() {
    return Math.max(0, untilNanos - System.nanoTime());
  }
}
