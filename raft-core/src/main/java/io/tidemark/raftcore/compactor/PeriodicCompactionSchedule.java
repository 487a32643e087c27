package io.tidemark.raftcore.compactor;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * Keeps what is younger than a period. The revision is noted ten times in a period, or in an hour
 * if that is shorter, and what is compacted to is the oldest note, which is one period old and up
 * to a tenth more. Compacts once in a period, at least hourly, the first time after a whole period.
 *
 * <p>A member notes revisions whether it leads or not, so that one which takes over goes on at
 * once.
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
