package io.tidemark.mvcc.txn;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.read.StoreReader;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the latest committed versions in several disjoint, ascending ranges. Confined to
 * the apply thread.
 */
final class ConcatenatedCursor extends KeyValueCursor {
  private final StoreReader reader;
  private final Iterator<KeyRange> ranges;
  private @Nullable KeyValueCursor current;

  ConcatenatedCursor(StoreReader reader, List<KeyRange> ranges) {
    this.reader = reader;
    this.ranges = ranges.iterator();
  }

  @Override
  public boolean next() {
    KeyValueCursor cursor = current;
    while (cursor == null || !cursor.next()) {
      close();
      if (!ranges.hasNext()) {
        return false;
      }
      cursor = reader.cursor(ranges.next(), reader.state().revision());
      current = cursor;
    }
    copyFrom(cursor);
    return true;
  }

  @Override
  public void close() {
    if (current != null) {
      current.close();
      current = null;
    }
  }
}
