package io.tidemark.watch.model;

import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.memory.MemoryBudget;
import java.time.Duration;

/**
 * The memory and batching limits of the watch module. Compare etcd's {@code chanBufLen} and {@code
 * watchBatchMaxRevs}.
 *
 * @param maxRingBytes bytes of recent revisions kept in memory; the oldest are evicted first
 * @param maxRingRevisions number of recent revisions kept in memory
 * @param chanBufBytes bytes queued for one stream, above which its watchers become victims
 * @param maxTotalQueueBytes soft limit on the heap bytes queued for all streams. Above it, only a
 *     stream whose queue is empty and whose transport is waiting may queue one batch; for a batch
 *     above {@link #SMALL_BATCH_BYTES}, the total must also be within 150% of the limit, or 200%
 *     for a modest batch
 * @param maxBatchBytes bytes in one event batch; a single revision may exceed this
 * @param maxBatchRevisions distinct revisions in one event batch; also the number of queued events
 *     at which a watcher with the coalesce option is behind
 * @param fragmentBytes size above which a batch is split for a watcher that requested fragments
 * @param progressInterval interval between progress notifications for an idle watcher
 * @param resumeInterval how long an unsynced watcher may wait for others if its stream has just
 *     created one; etcd runs {@code syncWatchers} at this interval
 */
public record WatchLimits(
    long maxRingBytes,
    int maxRingRevisions,
    long chanBufBytes,
    long maxTotalQueueBytes,
    long maxBatchBytes,
    int maxBatchRevisions,
    long fragmentBytes,
    Duration progressInterval,
    Duration resumeInterval) {
  /**
   * An event batch of at most this size may enter an empty send queue even if the memory limit for
   * all streams is exhausted, so the transport must take it immediately.
   */
  public static final int SMALL_BATCH_BYTES = 1024;

  private static final long MIB = 1L << 20;

  /** Validates that every limit is positive. */
  public WatchLimits {
    requirePositive(maxRingBytes, "maxRingBytes");
    requirePositive(maxRingRevisions, "maxRingRevisions");
    requirePositive(chanBufBytes, "chanBufBytes");
    requirePositive(maxTotalQueueBytes, "maxTotalQueueBytes");

    requirePositive(maxBatchBytes, "maxBatchBytes");
    requirePositive(maxBatchRevisions, "maxBatchRevisions");
    requirePositive(fragmentBytes, "fragmentBytes");
    requirePositive(progressInterval.toNanos(), "progressInterval");
  }

  /** Returns the default limits for this JVM's maximum heap size. */
  public static WatchLimits defaults() {
    return forHeapSize(MemoryBudget.Heap.current().bytes());
  }

  /** Returns the default limits for a heap size. */
  public static WatchLimits forHeapSize(long heapBytes) {
    MemoryBudget.Heap heap = new MemoryBudget.Heap(heapBytes, ThreadCounts.current());
    return new WatchLimits(
        heap.watchRingBytes(),
        1 << 15,
        // A few stalled streams must not fill the total.
        Math.max(MIB, Math.min(8 * MIB, heap.watchQueueBytes() / 6)),
        heap.watchQueueBytes(),
        MIB,
        1000,
        2 * MIB,
        Duration.ofMinutes(10),
        Duration.ofMillis(100));
  }

  /**
   * Returns how many (change, watcher set) matches one dispatcher iteration or catch-up task may
   * produce. This bounds the duration of that step, and the heap used by events that are not queued
   * yet and so count toward no queue limit.
   */
  public long maxMatches() {
    return maxBatchBytes;
  }

  /** Returns a copy with the given progress notification interval. */
  public WatchLimits withProgressInterval(Duration interval) {
    return new WatchLimits(
        maxRingBytes,
        maxRingRevisions,
        chanBufBytes,
        maxTotalQueueBytes,
        maxBatchBytes,
        maxBatchRevisions,
        fragmentBytes,
        interval,
        resumeInterval);
  }

  /** Returns a copy with the given fragment size. */
  public WatchLimits withFragmentBytes(long bytes) {
    return new WatchLimits(
        maxRingBytes,
        maxRingRevisions,
        chanBufBytes,
        maxTotalQueueBytes,
        maxBatchBytes,
        maxBatchRevisions,
        bytes,
        progressInterval,
        resumeInterval);
  }

  private static void requirePositive(long value, String name) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive: " + value);
    }
  }
}
