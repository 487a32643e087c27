package io.tidemark.mvcc.rocksdb;

/**
 * How fast flushes and merges may write: as fast as keeping up takes, since the log's syncs wait
 * behind them. The engine's own tuning takes any long merge for a lack of speed, and goes up to the
 * ceiling with nothing to hurry for. Thread: flush.
 */
final class RateLimitController {
  /** The least pace, as a part of the ceiling. */
  private static final int SLOWEST = 20;

  /** Bytes that the engine writes for one that it is given, as a rule. */
  private static final int AMPLIFICATION = 2;

  /** What is owed would be done in this time. */
  private static final int OWED_SECONDS = 120;

  /** Reads look into each unmerged file: beyond these, every four double the pace. */
  private static final int UNMERGED_FILES = 12;

  private final long ceiling;
  private double intake;

  /** With a ceiling in bytes a second. */
  RateLimitController(long ceiling) {
    this.ceiling = ceiling;
  }

  /**
   * Bytes a second from now on; to be asked about once a second.
   *
   * @param written bytes a second that the engine was given since the last time
   * @param owedBytes what merges have yet to rewrite
   */
  long next(double written, long owedBytes, long unmergedFiles) {
    intake = Math.max(written, intake / 2);
    double needed =
        (double) ceiling / SLOWEST + AMPLIFICATION * intake + (double) owedBytes / OWED_SECONDS;
    double urgency = Math.pow(2, Math.max(0, unmergedFiles - UNMERGED_FILES) / 4.0);
    return (long) Math.min(ceiling, Math.ceil(needed * urgency));
  }
}
