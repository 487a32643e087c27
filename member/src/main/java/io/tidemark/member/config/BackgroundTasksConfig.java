package io.tidemark.member.config;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Configures the periodic tasks that a member runs while it is the leader.
 *
 * @param retentionPeriod auto-compaction retains history younger than this; zero disables periodic
 *     mode
 * @param retentionRevisions auto-compaction retains this many recent revisions; 0 disables revision
 *     mode
 * @param compactHashCheckInterval how often the leader checks for a new compaction and, if there
 *     was one, compares the members' KV hashes; zero disables the check
 * @param corruptCheckInterval how often the leader compares the members' KV hashes unconditionally;
 *     zero disables the check
 * @param autoPromoteLearners whether learners are promoted once they have caught up
 * @param autopilot the settings of {@code --autopilot}, or null without that flag
 * @param leaderPriority a leader hands over to a voter with a higher number
 */
public record BackgroundTasksConfig(
    Duration retentionPeriod,
    long retentionRevisions,
    Duration compactHashCheckInterval,
    Duration corruptCheckInterval,
    boolean autoPromoteLearners,
    @Nullable AutopilotConfig autopilot,
    int leaderPriority) {
  /** Disables all tasks. */
  public static final BackgroundTasksConfig NONE =
      new BackgroundTasksConfig(Duration.ZERO, 0, Duration.ZERO, Duration.ZERO, false, null, 0);

  public BackgroundTasksConfig {
    if (retentionPeriod.isNegative()
        || retentionRevisions < 0
        || compactHashCheckInterval.isNegative()
        || corruptCheckInterval.isNegative()) {
      throw new IllegalArgumentException("retention and check intervals must not be negative");
    }
    if (!retentionPeriod.isZero() && retentionRevisions != 0) {
      throw new IllegalArgumentException(
          "retention period and retention revisions are mutually exclusive");
    }
  }
}
