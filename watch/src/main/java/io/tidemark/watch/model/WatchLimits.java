package io.tidemark.watch.model;

import io.tidemark.common.memory.MemoryBudget;
import java.time.Duration;

/**
 * The memory and batching limits of the watch module. Compare etcd's {@code watchBatchMaxRevs}.
 *
 * @param maxRingBytes bytes of recent revisions kept in memory; the oldest are evicted first
 * @param maxRingRevisions number of recent revisions kept in memory
 * @param maxCachedBytes heap of the encoded events that clients have yet to take, for all shards
 *     together. Half as much again is kept of large revisions.
 * @param maxScanBytes bytes of history that the running catch-up tasks of all shards scan
 * @param maxBatchBytes bytes in one event batch; a single revision may exceed this
 * @param maxBatchRevisions distinct revisions in one event batch
 * @param fragmentBytes size above which a batch is split for a watcher that requested fragments
 * @param progressInterval interval between progress notifications for an idle watcher
 * @param resumeInterval how long a watcher that is far behind may wait for others if its stream has
 *     just created one; etcd runs {@code syncWatchers} at this interval
 */
public record WatchLimits(
    long maxRingBytes,
    int maxRingRevisions,
    long maxCachedBytes,
    long maxScanBytes,
    long maxBatchBytes,
    int maxBatchRevisions,
    long fragmentBytes,
    Duration progressInterval,
    Duration resumeInterval) {
  private static final long MIB = 1L << 20;

  /** Validates that every limit is positive. */
  public WatchLimits {
    requirePositive(maxRingBytes, "maxRingBytes");
    requirePositive(maxRingRevisions, "maxRingRevisions");
    requirePositive(maxCachedBytes, "maxCachedBytes");
    requirePositive(maxScanBytes, "maxScanBytes");
    requirePositive(maxBatchBytes, "maxBatchBytes");
    requirePositive(maxBatchRevisions, "maxBatchRevisions");
    requirePositive(fragmentBytes, "fragmentBytes");
    requirePositive(progressInterval.toNanos(), "progressInterval");
  }

  /** Returns the default limits for a heap. */
  public static WatchLimits forHeap(MemoryBudget.Heap heap) {
    return forHeap(heap, 2 * MIB, Duration.ofMinutes(10));
  }

  /** Returns the limits for a heap, with the two that flags set. */
  public static WatchLimits forHeap(
      MemoryBudget.Heap heap, long fragmentBytes, Duration progressInterval) {
    return new WatchLimits(
        heap.watchRingBytes(),
        1 << 15,
        heap.watchCacheBytes(),
        heap.catchUpBytes(),
        MIB,
        1000,
        fragmentBytes,
        progressInterval,
        Duration.ofMillis(100));
  }

  /**
   * Returns how many (change, watcher set) matches one dispatcher iteration or catch-up task may
   * produce. This bounds the duration of that step, and the heap used by events that are not in the
   * cache yet.
   */
  public long maxMatches() {
    return maxBatchBytes;
  }

  private static void requirePositive(long value, String name) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive: " + value);
    }
  }
}
