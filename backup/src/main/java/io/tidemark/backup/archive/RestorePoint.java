package io.tidemark.backup.archive;

import java.time.Instant;

/**
 * The point in a timeline to which a cluster is restored. At most one of the bounds is set.
 *
 * @param revision the revision to restore, or {@link Long#MAX_VALUE}. The changes that follow it
 *     without creating a revision, such as those of users, are restored too.
 * @param time the time to restore, or {@link Instant#MAX}
 */
public record RestorePoint(long revision, Instant time) {
  /** The end of the timeline. */
  public static final RestorePoint LATEST = new RestorePoint(Long.MAX_VALUE, Instant.MAX);

  public static RestorePoint ofRevision(long revision) {
    return new RestorePoint(revision, Instant.MAX);
  }

  public static RestorePoint ofTime(Instant time) {
    return new RestorePoint(Long.MAX_VALUE, time);
  }

  @Override
  public String toString() {
    return equals(LATEST)
        ? "the latest state"
        : revision == Long.MAX_VALUE ? time.toString() : "revision " + revision;
  }
}
