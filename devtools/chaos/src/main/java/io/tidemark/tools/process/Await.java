package io.tidemark.tools.process;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Polls a condition every 10 ms until it holds, for state in other processes that offers no
 * notification. Timeouts are scaled by {@link TimeoutScale}.
 *
 * <p>Thread-safe. The methods block the calling thread.
 */
public final class Await {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private Await() {}

  /**
   * Blocks until {@code condition} holds.
   *
   * @throws AssertionError on timeout, with {@code description} in the message
   */
  public static void until(String description, Duration timeout, BooleanSupplier condition) {
    value(description, timeout, () -> condition.getAsBoolean() ? Boolean.TRUE : null);
  }

  /**
   * Polls {@code source} until it returns a non-null value, and returns that value.
   *
   * @throws AssertionError on timeout, with {@code description} in the message
   */
  public static <T> T value(String description, Duration timeout, Supplier<@Nullable T> source) {
    return value(description, timeout, POLL_NANOS, source);
  }

  /** Blocks like {@link #until}, but polls every 0.2 ms to catch a short-lived condition. */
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
        throw new AssertionError("timed out after " + timeout + " waiting for: " + description);
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new AssertionError("interrupted while waiting for: " + description);
      }
      LockSupport.parkNanos(pollNanos);
    }
  }
}
