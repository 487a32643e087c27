package io.tidemark.watch.model;

import java.time.Duration;

/**
 * Bounds of the watch machinery.
 *
 * @param maxRingBytes bytes of recent revisions kept in memory; the oldest go first
 * @param maxRingRevisions number of recent revisions kept in memory
 * @param chanBufBytes bytes queued for one stream; beyond it its watchers wait at their cursor
 * @param maxTotalQueueBytes heap bytes of what is queued for all streams; beyond it only a stream
 *     whose owner has taken everything gets more, one list at a time, and a large one only up to
 *     one and a half times as much
 * @param maxWatcherBytes heap bytes of all watchers, whatever their state; further ones are refused
 * @param maxBatchBytes bytes of one catch-up list; a single revision may be larger
 * @param maxBatchRevisions distinct revisions in one catch-up list
 * @param fragmentBytes size above which a list is split for a watcher that asked for fragments
 * @param progressInterval time between progress notifications of an idle watcher
 */
public record WatchLimits(
    long maxRingBytes,
    int maxRingRevisions,
    long chanBufBytes,
    long maxTotalQueueBytes,
    long maxWatcherBytes,
    long maxBatchBytes,
    int maxBatchRevisions,
    long fragmentBytes,
    Duration progressInterval) {
  /**
   * A list of so many bytes is queued however full the member is, so whoever polls has to take it
   * at once.
   */
  public static final int SMALL_BATCH_BYTES = 1024;

  private static final long MIB = 1L << 20;

  /** Checks that every bound is usable. */
  public WatchLimits {
    requirePositive(maxRingBytes, "maxRingBytes");
    requirePositive(maxRingRevisions, "maxRingRevisions");
    requirePositive(chanBufBytes, "chanBufBytes");
    requirePositive(maxTotalQueueBytes, "maxTotalQueueBytes");
    requirePositive(maxWatcherBytes, "maxWatcherBytes");
    requirePositive(maxBatchBytes, "maxBatchBytes");
    requirePositive(maxBatchRevisions, "maxBatchRevisions");
    requirePositive(fragmentBytes, "fragmentBytes");
    requirePositive(progressInterval.toNanos(), "progressInterval");
  }

  /** The bounds of a member that was told nothing else. */
  public static WatchLimits defaults() {
    return forHeapSize(Runtime.getRuntime().maxMemory());
  }

  /**
   * The bounds of a member with that much heap: queues get a quarter of it, 256 MiB at most, and
   * watchers half, which is a million for 1 GiB.
   */
  public static WatchLimits forHeapSize(long heapBytes) {
    long queues = Math.min(256 * MIB, heapBytes / 4);
    return new WatchLimits(
        8 * MIB,
        1 << 15,
        8 * MIB,
        queues,
        heapBytes / 2,
        MIB,
        1000,
        2 * MIB,
        Duration.ofMinutes(10));
  }

  /**
   * Pairs of a change and an interest in one turn or one stretch of catching up. Each is a few
   * bytes of heap that no queue accounts for yet, and the whole of them is a turn's length.
   */
  public long maxMatches() {
    return maxBatchBytes;
  }

  /** The same bounds with another interval between progress notifications. */
  public WatchLimits withProgressInterval(Duration interval) {
    return new WatchLimits(
        maxRingBytes,
        maxRingRevisions,
        chanBufBytes,
        maxTotalQueueBytes,
        maxWatcherBytes,
        maxBatchBytes,
        maxBatchRevisions,
        fragmentBytes,
        interval);
  }

  /** The same bounds with another size above which lists are split. */
  public WatchLimits withFragmentBytes(long bytes) {
    return new WatchLimits(
        maxRingBytes,
        maxRingRevisions,
        chanBufBytes,
        maxTotalQueueBytes,
        maxWatcherBytes,
        maxBatchBytes,
        maxBatchRevisions,
        bytes,
        progressInterval);
  }

  private static void requirePositive(long value, String name) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive: " + value);
    }
  }
}
