package io.tidemark.mvcc.model;

import java.util.List;

/**
 * Everything that happened in one revision.
 *
 * @param changes in the order in which they were made
 * @param bytes memory accounted for this batch, previous pairs included; {@link #NOT_LOADED} if it
 *     would be too much: then there are no changes here, and the store has them
 * @param span has the keys of changes that aren't here in it
 */
public record RevisionBatch(long revision, List<Change> changes, long bytes, KeyRange span) {
  /** More than anybody keeps, and not so much that sums overflow. */
  public static final long NOT_LOADED = Long.MAX_VALUE / 2;

  public RevisionBatch {
    changes = List.copyOf(changes);
  }

  /** With all changes. */
  public RevisionBatch(long revision, List<Change> changes, long bytes) {
    this(revision, changes, bytes, KeyRange.ALL);
  }

  /** Without its changes. */
  public static RevisionBatch notLoaded(long revision, KeyRange span) {
    return new RevisionBatch(revision, List.of(), NOT_LOADED, span);
  }

  public boolean isLoaded() {
    return bytes != NOT_LOADED;
  }

  /** The same changes without the versions that they replaced. */
  public RevisionBatch withoutPrevKv() {
    List<Change> stripped =
        changes.stream()
            .map(change -> new Change(change.deletion(), change.current(), null))
            .toList();
    return new RevisionBatch(revision, stripped, bytes, span);
  }

  /** The same without its changes, if they are here. */
  public RevisionBatch withoutChanges() {
    return isLoaded()
        ? notLoaded(revision, KeyRange.enclosing(changes, change -> change.current().getKey()))
        : this;
  }
}
