package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import java.util.function.Predicate;

/** Reads the keys of one state: a revision, or a point within a transaction. */
public interface RevisionReader extends ValueReader {
  /** Opens a cursor over {@code range}, which must not be empty. */
  KeyValueCursor cursor(KeyRange range, boolean descending);

  long count(KeyRange range);

  /** Visits the key-values in {@code range} in ascending order until the visitor returns false. */
  default void forEach(KeyRange range, boolean withValues, Predicate<KeyValue> visitor) {
    if (range.isEmpty()) {
      return;
    }
    try (KeyValueCursor cursor = cursor(range, false)) {
      while (cursor.next()) {
        ByteString key = UnsafeByteOperations.unsafeWrap(cursor.key);
        if (!visitor.test(
            withValues ? cursor.withValue().toKeyValue(key) : cursor.version.toKeyOnly(key))) {
          return;
        }
      }
    }
  }
}
