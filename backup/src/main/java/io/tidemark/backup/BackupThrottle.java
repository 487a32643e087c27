package io.tidemark.backup;

import java.util.concurrent.TimeUnit;

/**
 * Limits the CPU usage of a backup. While clients are writing, the backup works in 1 ms slices and
 * pauses several times as long, because each write passes through about a dozen threads, any of
 * which could have to wait for the CPU.
 *
 * <p>The data that a backup pins cannot be reclaimed until it ends, so the pauses shrink over a few
 * minutes. A small store is backed up with little impact, and a large one takes about three times
 * its working time. There are no pauses while the store is idle. Not thread-safe.
 */
public final class BackupThrottle {
  private static final long WORK_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * After this long without a write the backup stops pausing, because it barely affects such
   * infrequent writes.
   */
  private static final long IDLE_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The ratio of pause to work starts at this value and drops by one every {@link
   * #RATIO_STEP_NANOS}, down to {@link #MIN_PAUSE_RATIO}.
   */
  private static final long INITIAL_PAUSE_RATIO = 9;

  private static final long MIN_PAUSE_RATIO = 2;
  private static final long RATIO_STEP_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final long startNanos;
  private long sliceStartNanos;
  private long revision;
  private long lastWriteNanos;

  /**
   * Creates the throttle of a backup that starts now.
   *
   * @param revision the store's current revision
   */
  public BackupThrottle(long nowNanos, long revision) {
    this.startNanos = nowNanos;
    this.sliceStartNanos = nowNanos;
    this.revision = revision;
    this.lastWriteNanos = nowNanos - IDLE_THRESHOLD_NANOS;
  }

  /** Returns how long to pause before continuing, in nanoseconds; usually 0. */
  public long pauseNanos(long nowNanos, long newestRevision) {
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
