package io.tidemark.mvcc.model;

import java.time.Duration;

/**
 * Memory and pacing of one store.
 *
 * @param blockCacheBytes cache for blocks, indexes and filters, shared by all families
 * @param memtableBytes size at which a family's memtable is written out
 * @param memtablesTotalBytes size of all memtables together at which they are written out
 * @param flushBytes written bytes after which the background flush runs
 * @param flushCommands commands after which the background flush runs
 * @param compactionBatchRows rows that one slice of physical compaction looks at
 * @param compactionSleepInterval pause between two slices of one compaction; none unless positive
 * @param reclaimThresholdBytes removed bytes after which freed space is handed back to the file
 *     system
 * @param backgroundBytesPerSecond ceiling for flushes and compactions together; the engine goes as
 *     far below it as it can, to a twentieth, so that the log's writes find the disk free
 * @param openFiles SST files that RocksDB keeps open ({@code max_open_files})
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
    int openFiles) {
  private static final long MIB = 1024 * 1024;

  // No limit would mean that opening a store opens every file, thousands for some 10 GB.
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

  /** Bounds under which an idle member stays small. */
  public static MvccLimits defaults() {
    return new MvccLimits(
        64 * MIB,
        16 * MIB,
        64 * MIB,
        32 * MIB,
        50_000,
        500,
        Duration.ZERO,
        64 * MIB,
        256 * MIB,
        MAX_OPEN_FILES);
  }

  /**
   * Divides {@code bytes} between the memtables, which gain nothing from more than 64 MiB, and the
   * block cache. Scans, files being written and the allocator come on top.
   */
  public MvccLimits withMemoryBytes(long bytes) {
    long memtables = Math.min(bytes / 2, 64 * MIB);
    return new MvccLimits(
        bytes - memtables,
        Math.min(memtableBytes, memtables),
        memtables,
        flushBytes,
        flushCommands,
        compactionBatchRows,
        compactionSleepInterval,
        reclaimThresholdBytes,
        backgroundBytesPerSecond,
        openFiles);
  }

  /** The same with at most {@code files} SST files open at a time. */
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
        Math.min(files, MAX_OPEN_FILES));
  }

  public MvccLimits withFlushThresholds(long bytes, int commands) {
    return new MvccLimits(
        blockCacheBytes,
        memtableBytes,
        memtablesTotalBytes,
        bytes,
        commands,
        compactionBatchRows,
        compactionSleepInterval,
        reclaimThresholdBytes,
        backgroundBytesPerSecond,
        openFiles);
  }

  /** The same with physical compaction in batches of {@code rows}, {@code pause} apart. */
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
        openFiles);
  }

  public MvccLimits withCompactionThresholds(int rows, long reclaimAfterBytes) {
    return new MvccLimits(
        blockCacheBytes,
        memtableBytes,
        memtablesTotalBytes,
        flushBytes,
        flushCommands,
        rows,
        compactionSleepInterval,
        reclaimAfterBytes,
        backgroundBytesPerSecond,
        openFiles);
  }

  public MvccLimits withBackgroundBytesPerSecond(long bytes) {
    return new MvccLimits(
        blockCacheBytes,
        memtableBytes,
        memtablesTotalBytes,
        flushBytes,
        flushCommands,
        compactionBatchRows,
        compactionSleepInterval,
        reclaimThresholdBytes,
        bytes,
        openFiles);
  }
}
