package io.tidemark.server.service.maintenance;

import java.util.concurrent.TimeUnit;

/**
 * How much of a core a backup takes. While clients write, it works a millisecond at a time, since
 * each write waits for a dozen threads to get their turn, and rests much longer than it has worked.
 *
 * <p>What a backup shows can't be reclaimed until it is over. So the rests get shorter with the
 * minutes: a small store is gone through gently, a large one in about three times the work. While
 * nobody writes there are none. One thread.
 */
final class BackupThrottle {
  private static final long WORK_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Who writes less often than this isn't disturbed by much. */
  private static final long IDLE_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Rest for each piece of work, at first and in the end; one less after each step of time. */
  private static final long INITIAL_PAUSE_RATIO = 9;

  private static final long MIN_PAUSE_RATIO = 2;
  private static final long RATIO_STEP_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final long startNanos;
  private long sliceStartNanos;
  private long revision;
  private long lastWriteNanos;

  /** A pace that begins to work now, at the newest revision. */
  BackupThrottle(long nowNanos, long revision) {
    this.startNanos = nowNanos;
    this.sliceStartNanos = nowNanos;
    this.revision = revision;
    this.lastWriteNanos = nowNanos - IDLE_THRESHOLD_NANOS;
  }

  /** How long to rest before working on, in nanoseconds; mostly 0. */
  long pauseNanos(long nowNanos, long newestRevision) {
    if (newestRevision != revision) {
      revision = newestRevision;
      lastWriteNanos = nowNanos;
    }
    long worked = nowNanos - sliceStartNanos;
    if (worked < WORK_SLICE_NANOS) {
      return 0;
    }
    long pauseRatio =
        Math.max(MIN_PAUSE_RATIO, INITIAL_PAUSE_RATIO - (nowNanos - startNanos) / RATIO_STEP_NANOS);
    boolean idle = nowNanos - lastWriteNanos >= IDLE_THRESHOLD_NANOS;
    long pause = idle ? 0 : Math.min(pauseRatio * worked, MAX_PAUSE_NANOS);
    sliceStartNanos = nowNanos + pause;
    return pause;
  }
}
