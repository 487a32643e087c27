package io.tidemark.watch.model;

import java.time.Duration;

/**
 * Bounds of the watch machinery.
 *
 * @param ringBytesMax bytes of recent revisions kept in memory; the oldest go first
 * @param ringRevisionsMax number of recent revisions kept in memory
 * @param streamQueueBytesMax bytes queued for one stream; beyond it its watchers wait at their
 *     cursor
 * @param serverQueueBytesMax heap bytes of what is queued for all streams; beyond it only a stream
 *     whose owner has taken everything gets more, one list at a time, and a large one only up to
 *     one and a half times as much
 * @param watcherBytesMax heap bytes of all watchers, whatever their state; further ones are refused
 * @param listBytesMax bytes of one catch-up list; a single revision may be larger
 * @param listRevisionsMax distinct revisions in one catch-up list
 * @param fragmentBytes size above which a list is split for a watcher that asked for fragments
 * @param progressInterval time between progress notifications of an idle watcher
 */
public record WatchLimits(
    long ringBytesMax,
    int ringRevisionsMax,
    long streamQueueBytesMax,
    long serverQueueBytesMax,
    long watcherBytesMax,
    long listBytesMax,
    int listRevisionsMax,
    long fragmentBytes,
    Duration progressInterval) {
  /**
   * A list of so many bytes is queued however full the member is, so whoever polls has to take it
   * at once.
   */
  public static final int TINY_BYTES = 1024;

  private static final long MIB = 1L << 20;

  /** Checks that every bound is usable. */
  public WatchLimits {
    requirePositive(ringBytesMax, "ringBytesMax");
    requirePositive(ringRevisionsMax, "ringRevisionsMax");
    requirePositive(streamQueueBytesMax, "streamQueueBytesMax");
    requirePositive(serverQueueBytesMax, "serverQueueBytesMax");
    requirePositive(watcherBytesMax, "watcherBytesMax");
    requirePositive(listBytesMax, "listBytesMax");
    requirePositive(listRevisionsMax, "listRevisionsMax");
    requirePositive(fragmentBytes, "fragmentBytes");
    requirePositive(progressInterval.toNanos(), "progressInterval");
  }

  /** The bounds of a member that was told nothing else. */
  public static WatchLimits defaults() {
    return ofHeap(Runtime.getRuntime().maxMemory());
  }

  /**
   * The bounds of a member with that much heap: queues get a quarter of it, 256 MiB at most, and
   * watchers half, which is a million for 1 GiB.
   */
  public static WatchLimits ofHeap(long heapBytes) {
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
  public long matchesMax() {
    return listBytesMax;
  }

  /** The same bounds with another interval between progress notifications. */
  public WatchLimits withProgressInterval(Duration interval) {
    return new WatchLimits(
        ringBytesMax,
        ringRevisionsMax,
        streamQueueBytesMax,
        serverQueueBytesMax,
        watcherBytesMax,
        listBytesMax,
        listRevisionsMax,
        fragmentBytes,
        interval);
  }

  /** The same bounds with another size above which lists are split. */
  public WatchLimits withFragmentBytes(long bytes) {
    return new WatchLimits(
        ringBytesMax,
        ringRevisionsMax,
        streamQueueBytesMax,
        serverQueueBytesMax,
        watcherBytesMax,
        listBytesMax,
        listRevisionsMax,
        bytes,
        progressInterval);
  }

  private static void requirePositive(long value, String name) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive: " + value);
    }
  }
}
