package io.tidemark.standby;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/** Derives a member's lag from samples of the source's revision. Thread-safe; has no clock. */
final class LagTracker {
  /** Beyond this, the oldest samples stay, because they decide the lag. */
  private static final int MAX_SAMPLES = 4096;

  /** The revisions that the member has yet to reach. */
  @GuardedBy("this")
  private final Deque<Sample> unreached = new ArrayDeque<>();

  @GuardedBy("this")
  private Sample newest;

  @GuardedBy("this")
  private boolean responds;

  private record Sample(long revision, long nanos) {}

  LagTracker(long nowNanos) {
    this.newest = new Sample(0, nowNanos);
  }

  synchronized void onSample(long sourceRevision, long localRevision, long nowNanos) {
    dropReached(localRevision);
    Sample sample = new Sample(sourceRevision, nowNanos);
    if (sourceRevision > newest.revision && unreached.size() < MAX_SAMPLES) {
      unreached.add(sample);
    }
    newest = sample;
    responds = true;
  }

  synchronized void onFailure() {
    responds = false;
  }

  /** Returns a status with the source's revision and the lag. */
  synchronized StandbyStatus.Builder status(long localRevision, long nowNanos) {
    dropReached(localRevision);
    boolean level = responds && localRevision >= newest.revision;
    long since = unreached.isEmpty() ? newest.nanos : unreached.getFirst().nanos;
    return StandbyStatus.newBuilder()
        .setSourceRevision(newest.revision)
        .setLagRevisions(Math.max(0, newest.revision - localRevision))
        .setLagMillis(level ? 0 : TimeUnit.NANOSECONDS.toMillis(nowNanos - since));
  }

  @GuardedBy("this")
  private void dropReached(long localRevision) {
    while (!unreached.isEmpty() && unreached.getFirst().revision <= localRevision) {
      unreached.removeFirst();
    }
  }
}
