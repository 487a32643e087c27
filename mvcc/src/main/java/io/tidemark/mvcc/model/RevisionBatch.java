package io.tidemark.mvcc.model;

import java.util.List;

/**
 * The changes of one revision.
 *
 * @param changes the changes in sub-revision order
 * @param bytes the memory charged for this batch, including previous key-values, or {@link
 *     #NOT_LOADED} if the revision is too large; {@code changes} is then empty and must be read
 *     from the store
 * @param span a range that encloses the changed keys of a batch that is not loaded
 * @param lacksPrevKv whether a previous key-value was left out, because no watcher asked for it
 */
public record RevisionBatch(
    long revision, List<Change> changes, long bytes, KeyRange span, boolean lacksPrevKv) {
  /**
   * The {@code bytes} value that marks a revision whose changes are too large to hold in memory. It
   * exceeds every memory limit, but leaves headroom against overflow in sums.
   */
  public static final long NOT_LOADED = Long.MAX_VALUE / 2;

  public RevisionBatch {
    changes = List.copyOf(changes);
  }

  /** Creates a batch that holds its changes in memory. */
  public RevisionBatch(long revision, List<Change> changes, long bytes) {
    this(revision, changes, bytes, KeyRange.ALL, false);
  }

  /**
   * Returns a placeholder for a revision that is too large to hold in memory; its changes, all
   * within {@code span}, must be read from the store.
   */
  public static RevisionBatch notLoaded(long revision, KeyRange span) {
    return new RevisionBatch(revision, List.of(), NOT_LOADED, span, false);
  }

  public boolean isLoaded() {
    return bytes != NOT_LOADED;
  }

  /** Returns a copy without the previous key-values. */
  public RevisionBatch withoutPrevKv() {
    List<Change> stripped =
        changes.stream()
            .map(change -> new Change(change.deletion(), change.current(), null))
            .toList();
    return new RevisionBatch(revision, stripped, bytes, span, lacksPrevKv);
  }

  /** Returns a batch without the changes, which readers must then fetch from the store. */
  public RevisionBatch withoutChanges() {
    return isLoaded()
        ? notLoaded(revision, KeyRange.enclosing(changes, change -> change.current().getKey()))
        : this;
  }
}
