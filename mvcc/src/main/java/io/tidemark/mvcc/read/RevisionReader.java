package io.tidemark.mvcc.read;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionException;
import java.util.function.Predicate;

/** Reads keys at a revision, from either a view of the store or an open write transaction. */
public interface RevisionReader {
  /**
   * Validates a requested revision and returns the revision to read at; 0 or less requests the
   * latest.
   *
   * @throws RevisionException if the revision is compacted or in the future
   */
  long resolve(long requested);

  /**
   * Opens a cursor over {@code range}, which must not be empty, at a revision from {@link
   * #resolve}.
   */
  KeyValueCursor cursor(KeyRange range, long resolved);

  /** Returns the number of keys in {@code range} at a revision from {@link #resolve}. */
  long count(KeyRange range, long resolved);

  /** Visits the key-values in {@code range} in ascending order until the visitor returns false. */
  default void forEach(KeyRange range, long requested, Predicate<KeyValue> visitor) {
    long resolved = resolve(requested);
    if (range.isEmpty()) {
      return;
    }
    try (KeyValueCursor cursor = cursor(range, resolved)) {
      while (cursor.next()) {
        if (!visitor.test(cursor.toKeyValue())) {
          return;
        }
      }
    }
  }
}
