package io.tidemark.common.concurrent;

import java.util.concurrent.TimeUnit;

/**
 * The wall clock, except that a step back of up to a minute is followed only if it lasts for a
 * minute, like NTP's stepout threshold (RFC 5905, section 11.3). Until then the time advances with
 * the monotonic clock. A clock that is briefly behind therefore repeats no times.
 *
 * <p>A step forward is followed at once, because the monotonic clock stops while a machine is
 * suspended. So is the step that undoes it. Thread-safe; guarded by this object's lock.
 */
public final class StepoutClock {
  private static final long MIN_STEP_MILLIS = 2000;
  private static final long STEPOUT_MILLIS = 60_000;
  private static final StepoutClock SYSTEM =
      new StepoutClock(monotonicMillis(), System.currentTimeMillis());

  /** The monotonic time at which the wall clock was last followed. */
  private long followedMillis;

  /** The wall time minus the monotonic time at that moment. */
  private long offset;

  private long offsetBeforeStep;

  StepoutClock(long monotonicMillis, long wallMillis) {
    this.followedMillis = monotonicMillis;
    this.offset = wallMillis - monotonicMillis;
    this.offsetBeforeStep = offset;
  }

  /** Returns the milliseconds since the epoch. */
  public static long nowMillis() {
    return SYSTEM.read(monotonicMillis(), System.currentTimeMillis());
  }

  private static long monotonicMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  synchronized long read(long monotonicMillis, long wallMillis) {
    long newOffset = wallMillis - monotonicMillis;
    long stepBack = offset - newOffset;
    if (stepBack > MIN_STEP_MILLIS
        && stepBack <= STEPOUT_MILLIS
        && monotonicMillis - followedMillis < STEPOUT_MILLIS
        && Math.abs(newOffset - offsetBeforeStep) > MIN_STEP_MILLIS) {
      return monotonicMillis + offset;
    }
    if (Math.abs(stepBack) > MIN_STEP_MILLIS) {
      offsetBeforeStep = offset;
    }
    offset = newOffset;
    followedMillis = monotonicMillis;
    return wallMillis;
  }
}
