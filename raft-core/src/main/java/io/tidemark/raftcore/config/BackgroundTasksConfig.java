package io.tidemark.raftcore.config;

import java.time.Duration;

/**
 * What a member does of its own accord while it leads.
 *
 * @param retentionPeriod history younger than this is kept, older one given up; zero for no limit
 *     of time
 * @param retentionRevisions so many newest revisions are kept, older ones given up; 0 for no limit
 * @param compactHashCheckInterval how often it is looked whether there was a compaction, after
 *     which members are compared; zero for never
 * @param corruptCheckInterval how often members are compared whatever has happened; zero for never
 * @param autoPromoteLearners whether learners that have caught up get their vote
 */
public record BackgroundTasksConfig(
    Duration retentionPeriod,
    long retentionRevisions,
    Duration compactHashCheckInterval,
    Duration corruptCheckInterval,
    boolean autoPromoteLearners) {
  /** Nothing. */
  public static final BackgroundTasksConfig NONE =
      new BackgroundTasksConfig(Duration.ZERO, 0, Duration.ZERO, Duration.ZERO, false);

  public BackgroundTasksConfig {
    if (retentionPeriod.isNegative()
        || retentionRevisions < 0
        || compactHashCheckInterval.isNegative()
        || corruptCheckInterval.isNegative()) {
      throw new IllegalArgumentException("a negative time or number");
    }
    if (!retentionPeriod.isZero() && retentionRevisions != 0) {
      throw new IllegalArgumentException("history is kept by time or by revisions, not by both");
    }
  }

  /** These, with what is younger than a period kept. */
  public BackgroundTasksConfig withRetention(Duration time) {
    return new BackgroundTasksConfig(
        time, 0, compactHashCheckInterval, corruptCheckInterval, autoPromoteLearners);
  }

  /** These, with so many revisions kept. */
  public BackgroundTasksConfig withRetention(long revisions) {
    return new BackgroundTasksConfig(
        Duration.ZERO,
        revisions,
        compactHashCheckInterval,
        corruptCheckInterval,
        autoPromoteLearners);
  }

  /** These, with members compared after compactions, and now and then. */
  public BackgroundTasksConfig withHashChecks(Duration afterCompaction, Duration period) {
    return new BackgroundTasksConfig(
        retentionPeriod, retentionRevisions, afterCompaction, period, autoPromoteLearners);
  }

  /** These, with learners promoted once they have caught up. */
  public BackgroundTasksConfig withLearnerAutoPromotion() {
    return new BackgroundTasksConfig(
        retentionPeriod, retentionRevisions, compactHashCheckInterval, corruptCheckInterval, true);
  }
}
