package io.tidemark.mvcc.rocksdb;

/**
 * How fast flushes and merges may write: as fast as keeping up takes, since the log's syncs wait
 * behind them. The engine's own tuning takes any long merge for a lack of speed, and goes up to the
 * ceiling with nothing to hurry for. Thread: flush.
 */
final class RateLimitController {
  /** The least pace, as a part of the ceiling. */
  private static final int MIN_RATE_DIVISOR = 20;

  /** Bytes that the engine writes for one that it is given, as a rule. */
  private static final int WRITE_AMPLIFICATION = 2;

  /** What is owed would be done in this time. */
  private static final int BACKLOG_DRAIN_SECONDS = 120;

  /** Reads look into each unmerged file: beyond these, every four double the pace. */
  private static final int LEVEL0_FILE_THRESHOLD = 12;

  private final long maxBytesPerSecond;
  private double ingestRate;

  /** With a ceiling in bytes a second. */
  RateLimitController(long maxBytesPerSecond) {
    this.maxBytesPerSecond = maxBytesPerSecond;
  }

  /**
   * Bytes a second from now on; to be asked about once a second.
   *
   * @param writtenBytesPerSecond bytes a second that the engine was given since the last time
   * @param pendingCompactionBytes what merges have yet to rewrite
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
