package io.tidemark.server;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.member.datadir.MemberStorage;
import io.tidemark.member.monitor.DiskSpaceMonitor;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a member that has run out of disk space starts again. Used by the main thread, while
 * the member is not running.
 *
 * <p>How much space it needs is not known: it may have to receive a snapshot. It therefore tries as
 * soon as some has been freed, and otherwise at growing intervals.
 */
final class DiskSpaceWaiter {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceWaiter.class);

  /** Enough to open the store and the log, and to begin to release what they keep. */
  private static final long MIN_BYTES = 16L << 20;

  private static final long POLL_MILLIS = 250;
  private static final long MIN_RETRY_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long MAX_RETRY_NANOS = Duration.ofMinutes(1).toNanos();

  private final MemberConfig config;
  private long retryNanos;
  private long startedNanos = System.nanoTime();

  DiskSpaceWaiter(MemberConfig config) {
    this.config = config;
  }

  /** Deletes the files that the member does not need, and blocks until it should start. */
  void await() throws InterruptedException {
    long stoppedNanos = System.nanoTime();
    boolean ranLong = stoppedNanos - startedNanos > MAX_RETRY_NANOS;
    retryNanos = Math.min(Math.max(ranLong ? 0 : 2 * retryNanos, MIN_RETRY_NANOS), MAX_RETRY_NANOS);
    try {
      MemberStorage.deleteUnneededSnapshots(config.dataDir());
    } catch (IOException | RuntimeException e) {
      LOG.debug("failed to remove old snapshots", e);
    }
    long atStop = availableBytes();
    for (long nextLogNanos = stoppedNanos; ; TimeUnit.MILLISECONDS.sleep(POLL_MILLIS)) {
      long available = availableBytes();
      startedNanos = System.nanoTime();
      boolean due = startedNanos - stoppedNanos >= retryNanos;
      if (available - (due ? 0 : atStop) >= MIN_BYTES) {
        LOG.atInfo()
            .addKeyValue("available-bytes", available)
            .log("disk space is available; starting the member again");
        return;
      }
      if (startedNanos - nextLogNanos >= 0) {
        nextLogNanos += MAX_RETRY_NANOS;
        LOG.atError()
            .addKeyValue("path", config.dataDir())
            .addKeyValue("available-bytes", available)
            .log("the disk is full; this member has stopped, and rejoins when space is freed");
      }
    }
  }

  private long availableBytes() {
    return DiskSpaceMonitor.availableBytes(config.dataDir(), config.walDir());
  }
}
