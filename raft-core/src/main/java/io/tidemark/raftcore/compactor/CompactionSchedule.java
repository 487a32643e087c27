package io.tidemark.raftcore.compactor;

import io.tidemark.raftcore.config.BackgroundTasksConfig;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * When history is given up, and how much (contract section 4). Times are nanoseconds of one clock
 * that never goes back.
 */
public sealed interface CompactionSchedule
    permits PeriodicCompactionSchedule, RevisionCompactionSchedule {
  /** The schedule that was configured, or nothing. */
  static Optional<CompactionSchedule> of(BackgroundTasksConfig config, long now, long revision) {
    if (!config.retentionPeriod().isZero()) {
      return Optional.of(new PeriodicCompactionSchedule(config.retentionPeriod(), now, revision));
    }
    return config.retentionRevisions() > 0
        ? Optional.of(new RevisionCompactionSchedule(config.retentionRevisions()))
        : Optional.empty();
  }

  /** The time between two looks. */
  Duration pollInterval();

  /**
   * Looks, on any member and in every case, once in a {@link #pollInterval}.
   *
   * @param revision the newest one
   * @param isLeader whether this member may compact
   * @return the revision below which history is to be given up now
   */
  OptionalLong poll(long now, long revision, boolean isLeader);

  /** A compaction that {@link #poll} asked for is done, by this member or earlier by another. */
  void onCompacted(long now, long revision);
}
