package io.tidemark.it.process;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits for a condition of another process that cannot tell us by itself: it is polled every 10 ms
 * and the wait ends as soon as it holds. Blocks the calling thread; any thread may call.
 */
public final class Await {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private Await() {}

  /**
   * Returns once {@code condition} holds.
   *
   * @throws AssertionError naming {@code description} when it does not hold in time
   */
  public static void until(String description, Duration timeout, BooleanSupplier condition) {
    value(description, timeout, () -> condition.getAsBoolean() ? Boolean.TRUE : null);
  }

  /**
   * Returns the first value that is not null.
   *
   * @throws AssertionError naming {@code description} when there is none in time
   */
  public static <T> T value(String description, Duration timeout, Supplier<@Nullable T> source) {
    return value(description, timeout, POLL_NANOS, source);
  }

  /**
   * As {@link #until}, for a condition that holds for a moment only: polled fifty times as often.
   */
  public static void untilTransient(
      String description, Duration timeout, BooleanSupplier condition) {
    value(
        description,
        timeout,
        POLL_NANOS / 50,
        () -> condition.getAsBoolean() ? Boolean.TRUE : null);
  }

  private static <T> T value(
      String description, Duration timeout, long pollNanos, Supplier<@Nullable T> source) {
    long deadline = System.nanoTime() + TimeoutScale.scale(timeout).toNanos();
    while (true) {
      T value = source.get();
      if (value != null) {
        return value;
      }
      if (System.nanoTime() - deadline >= 0) {
        throw new AssertionError("not within " + timeout + ": " + description);
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new AssertionError("interrupted while waiting for: " + description);
      }
      LockSupport.parkNanos(pollNanos);
    }
  }
}
