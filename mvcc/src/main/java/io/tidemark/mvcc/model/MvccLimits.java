package io.tidemark.mvcc.model;

import io.tidemark.common.memory.MemoryBudget;
import java.time.Duration;

/**
 * The memory limits, thresholds and rate limits of a store.
 *
 * @param blockCacheBytes size of the block cache for data, index and filter blocks, shared by all
 *     column families
 * @param memtableBytes size at which the memtable of one column family is flushed
 * @param memtablesTotalBytes total size of all memtables at which they are flushed
 * @param flushBytes bytes written that trigger a background flush
 * @param flushCommands commands applied that trigger a background flush
 * @param compactionBatchRows rows scanned per batch of physical compaction
 * @param compactionSleepInterval pause between batches of physical compaction; no pause unless
 *     positive
 * @param reclaimThresholdBytes the fewest deleted bytes that trigger a manual RocksDB compaction to
 *     reclaim disk space; a larger store waits for more
 * @param backgroundBytesPerSecond maximum combined write rate of RocksDB flushes and compactions;
 *     the rate limit is kept as low as possible, down to 1/20 of this, to leave disk bandwidth for
 *     the Raft log
 * @param openFiles SST files that RocksDB keeps open ({@code max_open_files})
 * @param heap sizes the caches of the apply thread
 */
public record MvccLimits(
    long blockCacheBytes,
    long memtableBytes,
    long memtablesTotalBytes,
    long flushBytes,
    int flushCommands,
    int compactionBatchRows,
    Duration compactionSleepInterval,
    long reclaimThresholdBytes,
    long backgroundBytesPerSecond,
    int openFiles,
    MemoryBudget.Heap heap) {
  /** The memory that RocksDB needs for keys up to this length is negligible. */
  public static final int MAX_SHORT_KEY_BYTES = 1024;

  private static final long MIB = 1024 * 1024;

  // A finite max_open_files, because with -1 RocksDB opens every SST file at startup, and a large
  // store has thousands.
  private static final int MAX_OPEN_FILES = 100_000;

  public MvccLimits {
    if (blockCacheBytes <= 0
        || memtableBytes <= 0
        || memtablesTotalBytes < memtableBytes
        || flushBytes <= 0
        || flushCommands <= 0
        || compactionBatchRows <= 0
        || reclaimThresholdBytes <= 0
        || backgroundBytesPerSecond <= 0
        || openFiles <= 0) {
      throw new IllegalArgumentException("limits must be positive");
    }
  }

  /** Returns the default limits for the heap of {@link MemoryBudget#DEFAULT}. */
  public static MvccLimits defaults() {
    return defaults(MemoryBudget.DEFAULT.heap());
  }

  /** Returns the default limits, which keep the memory of an idle member low. */
  public static MvccLimits defaults(MemoryBudget.Heap heap) {
    return new MvccLimits(
        64 * MIB,
        16 * MIB,
        64 * MIB,
        32 * MIB,
        50_000,
        500,
        Duration.ZERO,
        32 * MIB,
        256 * MIB,
        MAX_OPEN_FILES,
        heap);
  }

  /** Returns the limits for a tool that opens a store, within the memory of its process. */
  public static MvccLimits offline() {
    long share = Math.min(MemoryBudget.availableBytes() / 32, 64 * MIB);
    return defaults(MemoryBudget.Heap.current()).withMemoryBytes(share, share);
  }

  /**
   * Returns a copy with the given sizes of the block cache and of all memtables. Iterators, files
   * being written and allocator overhead need additional memory.
   */
  public MvccLimits withMemoryBytes(long blockCache, long memtables) {
    return new MvccLimits(
        blockCache,
        Math.min(memtableBytes, memtables / 4),
        memtables,
        Math.min(flushBytes, memtables / 2),
        flushCommands,
        compactionBatchRows,
        compactionSleepInterval,
        reclaimThresholdBytes,
        backgroundBytesPerSecond,
        openFiles,
        heap);
  }

  /** Returns a copy that keeps at most {@code files} SST files open. */
  public MvccLimits withOpenFiles(int files) {
    return new MvccLimits(
        blockCacheBytes,
        memtableBytes,
        memtablesTotalBytes,
        flushBytes,
        flushCommands,
        compactionBatchRows,
        compactionSleepInterval,
        reclaimThresholdBytes,
        backgroundBytesPerSecond,
        Math.min(files, MAX_OPEN_FILES),
        heap);
  }

  /** Returns a copy with the given batch size and pause for physical compaction. */
  public MvccLimits withCompactionBatches(int rows, Duration pause) {
    return new MvccLimits(
        blockCacheBytes,
        memtableBytes,
        memtablesTotalBytes,
        flushBytes,
        flushCommands,
        rows,
        pause,
        reclaimThresholdBytes,
        backgroundBytesPerSecond,
        openFiles,
        heap);
  }
}
