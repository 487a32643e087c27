package io.tidemark.testkit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time by which the leases of a cluster run out. It goes with real time until somebody turns
 * it; nothing else in a member goes by it. Thread-safe.
 *
 * <p>After {@link #advance} leases that are over go within a second or so: a leader that finds that
 * time has jumped first lets keep-alives in that may have come meanwhile. One that was on its way
 * when its sender stopped may be among them, and renews its lease.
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

  /** Nanoseconds from an arbitrary origin; never goes back. */
  synchronized long nanos() {
    return paused ? pausedAtNanos : systemClock.getAsLong() + offsetNanos;
  }

  /** Moves the time forward. While it is stopped, leases notice once it goes on. */
  public synchronized void advance(Duration duration) {
    if (duration.isNegative()) {
      throw new IllegalArgumentException("time doesn't go back: " + duration);
    }
    offsetNanos += duration.toNanos();
    pausedAtNanos += duration.toNanos();
  }

  /** Lets no lease run out until {@link #resume}. */
  public synchronized void pause() {
    if (!paused) {
      pausedAtNanos = systemClock.getAsLong() + offsetNanos;
      paused = true;
    }
  }

  /** Goes on from where it was stopped. */
  public synchronized void resume() {
    if (paused) {
      offsetNanos = pausedAtNanos - systemClock.getAsLong();
      paused = false;
    }
  }
}
