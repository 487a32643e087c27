package io.tidemark.member.maintenance;

import io.tidemark.member.config.BackgroundTasksConfig;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides when auto-compaction runs and at which revision. All times are in nanoseconds of one
 * monotonic clock.
 */
sealed interface CompactionSchedule permits PeriodicCompactionSchedule, RevisionCompactionSchedule {
  /** Returns the configured schedule, or empty if auto-compaction is disabled. */
  static Optional<CompactionSchedule> of(BackgroundTasksConfig config, long now, long revision) {
    if (!config.retentionPeriod().isZero()) {
      return Optional.of(new PeriodicCompactionSchedule(config.retentionPeriod(), now, revision));
    }
    return config.retentionRevisions() > 0
        ? Optional.of(new RevisionCompactionSchedule(config.retentionRevisions()))
        : Optional.empty();
  }

  /** Returns the interval between calls to {@link #poll}. */
  Duration pollInterval();

  /**
   * Checks whether a compaction is due. Must be called once per {@link #pollInterval} on every
   * member, including followers.
   *
   * @param revision the current revision
   * @param isLeader whether this member may propose a compaction now
   * @return the revision to compact at, or empty if no compaction is due
   */
  OptionalLong poll(long now, long revision, boolean isLeader);

  /**
   * Records that a revision returned by {@link #poll} has been compacted, by this member or earlier
   * by another.
   */
  void onCompacted(long now, long revision);
}
