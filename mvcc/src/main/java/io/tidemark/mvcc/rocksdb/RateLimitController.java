package io.tidemark.mvcc.rocksdb;

/**
 * Computes the rate limit for RocksDB flushes and compactions. It allows only the rate needed to
 * keep up, because Raft log fsyncs queue behind these writes. RocksDB's auto-tuned rate limiter is
 * unsuitable: any long compaction drives it to the maximum rate, even without a backlog. Confined
 * to the flush thread.
 */
final class RateLimitController {
  /** The minimum rate is the maximum rate divided by this. */
  private static final int MIN_RATE_DIVISOR = 20;

  /** The typical number of bytes that RocksDB writes per byte ingested. */
  private static final int WRITE_AMPLIFICATION = 2;

  /** The time in which the pending compaction bytes should be drained. */
  private static final int BACKLOG_DRAIN_SECONDS = 120;

  /** Reads check every L0 file, so the rate doubles for every four files above this number. */
  private static final int LEVEL0_FILE_THRESHOLD = 12;

  // Writes are delayed from these values, and stop at twice as much.
  private static final long LEVEL0_SLOWDOWN_FILES = 32;
  private static final long PENDING_SLOWDOWN_BYTES = 8L << 30;

  /** The files that wait for a compaction take disk space, so a small volume allows fewer. */
  private static final int PENDING_VOLUME_FRACTION = 8;

  private final long maxBytesPerSecond;
  private double ingestRate;

  RateLimitController(long maxBytesPerSecond) {
    this.maxBytesPerSecond = maxBytesPerSecond;
  }

  /**
   * Returns how far compaction is behind: 0 while writes may proceed at full speed, rising to 1
   * when they must stop.
   */
  static double pressure(long level0FileCount, long pendingCompactionBytes, long volumeBytes) {
    long slowdownBytes = Math.min(PENDING_SLOWDOWN_BYTES, volumeBytes / PENDING_VOLUME_FRACTION);
    return Math.max(
        excess(level0FileCount, LEVEL0_SLOWDOWN_FILES),
        excess(pendingCompactionBytes, slowdownBytes));
  }

  private static double excess(long amount, long limit) {
    return Math.max(0, Math.min(1, (double) (amount - limit) / limit));
  }

  /**
   * Returns the new rate limit in bytes per second. Should be called about once per second.
   *
   * @param writtenBytesPerSecond the ingest rate since the previous call
   * @param pendingCompactionBytes the bytes that compactions still have to rewrite
   */
  long nextRate(double writtenBytesPerSecond, long pendingCompactionBytes, long level0FileCount) {
    ingestRate = Math.max(writtenBytesPerSecond, ingestRate / 2);
    double needed =
        (double) maxBytesPerSecond / MIN_RATE_DIVISOR
            + WRITE_AMPLIFICATION * ingestRate
            + (double) pendingCompactionBytes / BACKLOG_DRAIN_SECONDS;
    double urgency = Math.pow(2, Math.max(0, level0FileCount - LEVEL0_FILE_THRESHOLD) / 4.0);
    return (long) Math.min(maxBytesPerSecond, Math.ceil(needed * urgency));
  }
}
