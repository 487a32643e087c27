package io.tidemark.member.maintenance;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * Retains the history of a fixed period, like etcd's {@code periodic} auto-compaction mode.
 *
 * <p>The compaction interval is the period or one hour, whichever is shorter. The revision is
 * sampled ten times per interval, and each compaction uses the oldest sample, whose age is the
 * period plus at most one sampling step. The first compaction runs after a full period.
 *
 * <p>Followers sample revisions too, so that a new leader can continue immediately.
 */
final class PeriodicCompactionSchedule implements CompactionSchedule {
  private static final Duration MAX_INTERVAL = Duration.ofHours(1);
  private static final int POLLS_PER_INTERVAL = 10;
  private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(1);

  private final Duration interval;
  private final Duration pollInterval;
  private final int maxSamples;
  private final Deque<Long> revisionSamples = new ArrayDeque<>();
  private Duration nextDelay;
  private long lastCompactionNanos;
  private long lastRevision;

  PeriodicCompactionSchedule(Duration period, long now, long revision) {
    this.interval = period.compareTo(MAX_INTERVAL) < 0 ? period : MAX_INTERVAL;
    Duration tenth = interval.dividedBy(POLLS_PER_INTERVAL);
    this.pollInterval = tenth.compareTo(MIN_POLL_INTERVAL) < 0 ? MIN_POLL_INTERVAL : tenth;
    this.maxSamples = (int) Math.min(Integer.MAX_VALUE - 1, period.dividedBy(pollInterval)) + 1;
    this.nextDelay = period;
    this.lastCompactionNanos = now;
    revisionSamples.add(revision);
  }

  @Override
  public Duration pollInterval() {
    return pollInterval;
  }

  @Override
  public OptionalLong poll(long now, long revision, boolean isLeader) {
    long oldest = revisionSamples.getFirst();
    revisionSamples.addLast(revision);
    if (revisionSamples.size() > maxSamples) {
      revisionSamples.removeFirst();
    }
    boolean early = now - lastCompactionNanos < nextDelay.toNanos();
    return !isLeader || early || oldest == lastRevision
        ? OptionalLong.empty()
        : OptionalLong.of(oldest);
  }

  @Override
  public void onCompacted(long now, long revision) {
    nextDelay = interval;
    lastCompactionNanos = now;
    lastRevision = revision;
  }
}
