package io.tidemark.member.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the apply thread is stuck in one operation. An idle thread is never stuck, so the
 * lack of a quorum does not count. Progress is sampled by the probes, and needs no timer.
 * Thread-safe.
 */
public final class ApplyWatchdog {
  /** Far longer than an entry takes, even with a throttled processor. */
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private @Nullable LongSupplier progress;

  @GuardedBy("this")
  private long lastProgress;

  @GuardedBy("this")
  private long lastProgressNanos;

  ApplyWatchdog(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /**
   * Runs an operation of the apply thread.
   *
   * @param progress a number that changes while the operation advances; must not block
   */
  public void run(LongSupplier progress, Runnable operation) {
    synchronized (this) {
      this.progress = progress;
      lastProgress = progress.getAsLong();
      lastProgressNanos = nanoTime.getAsLong();
    }
    try {
      operation.run();
    } finally {
      synchronized (this) {
        this.progress = null;
      }
    }
  }

  /** Returns whether the running operation has made no progress for {@link #TIMEOUT}. */
  public synchronized boolean isStalled() {
    if (progress == null) {
      return false;
    }
    long current = progress.getAsLong();
    if (current != lastProgress) {
      lastProgress = current;
      lastProgressNanos = nanoTime.getAsLong();
    }
    return nanoTime.getAsLong() - lastProgressNanos >= TIMEOUT.toNanos();
  }
}
