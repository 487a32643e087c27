package io.tidemark.testkit;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for a state of the members that has no event. */
final class Polling {
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private Polling() {}

  /**
   * Repeats an attempt until it has a result, and returns empty after the timeout.
   *
   * @throws IllegalStateException if the thread is interrupted
   */
  static <T> Optional<T> await(Duration timeout, Supplier<Optional<T>> attempt) {
    long start = System.nanoTime();
    Optional<T> result = attempt.get();
    while (result.isEmpty() && System.nanoTime() - start < TimeUnit.NANOSECONDS.convert(timeout)) {
      LockSupport.parkNanos(INTERVAL_NANOS);
      if (Thread.currentThread().isInterrupted()) {
        throw new IllegalStateException("interrupted while waiting for the cluster");
      }
      result = attempt.get();
    }
    return result;
  }

  /** Like {@link #await}, for a condition. Returns false after the timeout. */
  static boolean until(Duration timeout, BooleanSupplier condition) {
    return await(timeout, () -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty())
        .isPresent();
  }
}
