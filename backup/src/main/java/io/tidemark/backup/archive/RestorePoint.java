package io.tidemark.backup.archive;

import java.time.Instant;

/**
 * The point in a timeline to which a cluster is restored. At most one of the bounds is set.
 *
 * @param revision the last revision to restore, or {@link Long#MAX_VALUE}
 * @param time the state is restored up to the first entry that was proposed after this time, or
 *     {@link Instant#MAX}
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

  /** Returns whether an object ends before this point. */
  boolean isAfter(ArchiveObject object) {
    return object.revision() < revision && object.time().isBefore(time);
  }

  /** Returns whether an object ends after this point. */
  boolean isBefore(ArchiveObject object) {
    return object.revision() > revision || object.time().isAfter(time);
  }

  @Override
  public String toString() {
    return equals(LATEST)
        ? "the latest state"
        : revision == Long.MAX_VALUE ? time.toString() : "revision " + revision;
  }
}
