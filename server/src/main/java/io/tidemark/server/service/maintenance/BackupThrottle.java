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
  private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long REST_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

  /** Who writes less often than this isn't disturbed by much. */
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Rest for each piece of work, at first and in the end; one less after each step of time. */
  private static final long FIRST_SHARE = 9;

  private static final long LAST_SHARE = 2;
  private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final long startNanos;
  private long beganNanos;
  private long revision;
  private long writtenNanos;

  /** A pace that begins to work now, at the newest revision. */
  BackupThrottle(long nanos, long revision) {
    this.startNanos = nanos;
    this.beganNanos = nanos;
    this.revision = revision;
    this.writtenNanos = nanos - QUIET_NANOS;
  }

  /** How long to rest before working on, in nanoseconds; mostly 0. */
  long restAt(long nanos, long newestRevision) {
    if (newestRevision != revision) {
      revision = newestRevision;
      writtenNanos = nanos;
    }
    long worked = nanos - beganNanos;
    if (worked < WORK_NANOS) {
      return 0;
    }
    long share = Math.max(LAST_SHARE, FIRST_SHARE - (nanos - startNanos) / STEP_NANOS);
    boolean quiet = nanos - writtenNanos >= QUIET_NANOS;
    long rest = quiet ? 0 : Math.min(share * worked, REST_NANOS_MAX);
    beganNanos = nanos + rest;
    return rest;
  }
}
