package io.tidemark.member.maintenance;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Retains a fixed number of recent revisions, like etcd's {@code revision} auto-compaction mode.
 * Polled every five minutes.
 */
final class RevisionCompactionSchedule implements CompactionSchedule {
  private static final Duration POLL_INTERVAL = Duration.ofMinutes(5);

  private final long retentionRevisions;
  private long lastRevision;

  RevisionCompactionSchedule(long retentionRevisions) {
    this.retentionRevisions = retentionRevisions;
  }

  @Override
  public Duration pollInterval() {
    return POLL_INTERVAL;
  }

  @Override
  public OptionalLong poll(long now, long revision, boolean isLeader) {
    long oldest = revision - retentionRevisions;
    return !isLeader || oldest <= 0 || oldest == lastRevision
        ? OptionalLong.empty()
        : OptionalLong.of(oldest);
  }

  @Override
  public void onCompacted(long now, long revision) {
    lastRevision = revision;
  }
}
