package io.tidemark.ctl.command.top;

import io.tidemark.api.etcdserverpb.StatusResponse;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One member's row in {@code top}: its state, and its rates since the previous sample. Unknown
 * values are null.
 *
 * @param role leader, follower, learner, replica or down
 * @param lag the number of entries that the leader has committed and this member has not applied
 * @param lagMillis the time since this member last received the leader's commit index
 * @param writesPerSecond write commands proposed through this member per second
 * @param readsPerSecond range requests served per second
 * @param eventsPerSecond watch events sent per second
 * @param fsyncMillis the mean Raft log fsync latency since the previous sample
 * @param commitMillis the mean commit latency of this member's proposals since the previous sample
 * @param pendingProposals proposals that have not completed yet
 * @param synced the number of watchers that are up to date
 * @param unsynced the number of watchers that are catching up
 * @param victims the number of watchers blocked by a slow client
 * @param errors alarms and other errors that the member reports
 */
record TopRow(
    String endpoint,
    String id,
    String role,
    @Nullable Long term,
    @Nullable Long revision,
    @Nullable Long lag,
    @Nullable Long lagMillis,
    @Nullable Long dbSize,
    @Nullable Double writesPerSecond,
    @Nullable Double readsPerSecond,
    @Nullable Double eventsPerSecond,
    @Nullable Double fsyncMillis,
    @Nullable Double commitMillis,
    @Nullable Long pendingProposals,
    @Nullable Long watchStreams,
    @Nullable Long synced,
    @Nullable Long unsynced,
    @Nullable Long victims,
    List<String> errors) {
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double MILLIS_PER_SECOND = 1e3;

  /**
   * Computes a row from two consecutive samples.
   *
   * @param previous the previous sample, or null if there is none
   */
  static TopRow of(@Nullable TopSample previous, TopSample current) {
    StatusResponse status = current.status();
    SampleDelta delta = new SampleDelta(previous, current);
    return new TopRow(
        current.endpoint(),
        status == null ? "" : Long.toHexString(status.getHeader().getMemberId()),
        role(current),
        status == null ? null : Long.valueOf(status.getRaftTerm()),
        status == null ? null : Long.valueOf(status.getHeader().getRevision()),
        lag(current),
        longValue(current, "tidemark_leader_commit_age_milliseconds"),
        status == null ? null : Long.valueOf(status.getDbSize()),
        delta.perSecond("tidemark_write_entry_commands_sum"),
        delta.perSecond("etcd_server_range_duration_seconds_count"),
        delta.perSecond("etcd_debugging_mvcc_events_total"),
        delta.meanMillis("etcd_disk_wal_fsync_duration_seconds"),
        delta.meanMillis("tidemark_write_commit_seconds"),
        longValue(current, "etcd_server_proposals_pending"),
        longValue(current, "etcd_debugging_mvcc_watch_stream_total"),
        longValue(current, "tidemark_watch_synced_watchers"),
        longValue(current, "tidemark_watch_unsynced_watchers"),
        longValue(current, "tidemark_watch_victims"),
        status == null ? List.of(current.error()) : status.getErrorsList());
  }

  private static String role(TopSample sample) {
    StatusResponse status = sample.status();
    if (status == null) {
      return "down";
    }
    if (status.getIsLearner()) {
      return Objects.equals(longValue(sample, "tidemark_is_read_replica"), 1L)
          ? "replica"
          : "learner";
    }
    return status.getLeader() == status.getHeader().getMemberId() ? "leader" : "follower";
  }

  private static @Nullable Long lag(TopSample current) {
    Double leaderCommit = current.value("tidemark_leader_commit_index");
    Double applied = current.value("tidemark_applied_index");
    return leaderCommit == null || applied == null
        ? null
        : Math.max(0, (long) (leaderCommit - applied));
  }

  private static @Nullable Long longValue(TopSample sample, String name) {
    Double value = sample.value(name);
    return value == null ? null : value.longValue();
  }

  /**
   * The change between two samples. A counter that decreased was reset by a restart and counts from
   * 0.
   */
  private record SampleDelta(@Nullable TopSample previous, TopSample current) {
    @Nullable Double increase(String name) {
      Double previousValue = previous == null ? null : previous.value(name);
      Double value = current.value(name);
      if (previousValue == null || value == null) {
        return null;
      }
      return value < previousValue ? value : value - previousValue;
    }

    @Nullable Double perSecond(String name) {
      Double increase = increase(name);
      return increase == null || previous == null
          ? null
          : increase
              * NANOS_PER_SECOND
              / Math.max(1, current.timestampNanos() - previous.timestampNanos());
    }

    /**
     * Returns the mean of a histogram's new observations in milliseconds, or null if there are
     * none.
     */
    @Nullable Double meanMillis(String histogram) {
      Double sum = increase(histogram + "_sum");
      Double count = increase(histogram + "_count");
      return sum == null || count == null || count == 0 ? null : sum * MILLIS_PER_SECOND / count;
    }
  }
}
