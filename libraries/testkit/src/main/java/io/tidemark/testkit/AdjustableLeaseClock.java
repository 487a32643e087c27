package io.tidemark.testkit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The clock that drives lease expiry in a test cluster. It follows real time until a test advances
 * or pauses it. Other timers of the members, such as election timeouts, are not affected.
 * Thread-safe.
 *
 * <p>After {@link #advance}, expired leases are revoked within about a second, because a leader
 * that detects a clock jump first processes the keep-alives that may have arrived meanwhile. A
 * keep-alive that was in flight when its sender stopped may be among them, and still renews its
 * lease. Each jump starts that wait again, so advance the clock once, and then wait for the expiry.
 */
public final class AdjustableLeaseClock {
  private final LongSupplier systemClock;

  @GuardedBy("this")
  private long offsetNanos;

  @GuardedBy("this")
  private long pausedAtNanos;

  @GuardedBy("this")
  private boolean paused;

  AdjustableLeaseClock(LongSupplier systemClock) {
    this.systemClock = systemClock;
  }

  /** Returns the monotonic time in nanoseconds from an arbitrary origin. */
  synchronized long nanos() {
    return paused ? pausedAtNanos : systemClock.getAsLong() + offsetNanos;
  }

  /**
   * Moves the clock forward. If the clock is paused, leases expire only after {@link #resume}.
   *
   * @param duration the amount to advance by; zero or positive
   * @throws IllegalArgumentException if {@code duration} is negative
   */
  public synchronized void advance(Duration duration) {
    if (duration.isNegative()) {
      throw new IllegalArgumentException("duration must not be negative: " + duration);
    }
    offsetNanos += duration.toNanos();
    pausedAtNanos += duration.toNanos();
  }

  /**
   * Stops the clock, so that no lease expires until {@link #resume}. Does nothing if it is already
   * paused.
   */
  public synchronized void pause() {
    if (!paused) {
      pausedAtNanos = systemClock.getAsLong() + offsetNanos;
      paused = true;
    }
  }

  /** Restarts the clock from the time at which it was paused. Does nothing if it is not paused. */
  public synchronized void resume() {
    if (paused) {
      offsetNanos = pausedAtNanos - systemClock.getAsLong();
      paused = false;
    }
  }
}
