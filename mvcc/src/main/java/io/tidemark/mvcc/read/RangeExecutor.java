package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.SortOrder;

/**
 * Executes range queries: applies the sort order, filters and limit, and computes {@code more} and
 * {@code count}. Compare etcd's {@code rangeKeys}.
 */
public final class RangeExecutor {
  private RangeExecutor() {}

  /**
   * Executes a query.
   *
   * @throws ResponseTooLargeException if the encoded key-values exceed {@code maxBytes}
   */
  public static RangeResult execute(RevisionReader source, RangeQuery query, long maxBytes) {
    long revision = source.resolve(query.revision());
    if (query.range().isEmpty()) {
      return RangeResult.EMPTY;
    }
    if (query.countOnly()) {
      return new RangeResult(ByteString.EMPTY, 0, source.count(query.range(), revision), false);
    }
    RangeKvsEncoder out = new RangeKvsEncoder(maxBytes);
    return query.isInKeyOrder()
        ? readInKeyOrder(source, query, revision, out)
        : readSorted(source, query, revision, out);
  }

  /**
   * Reads up to the limit and counts the rest of the range without reading it. The count ignores
   * the filters.
   */
  private static RangeResult readInKeyOrder(
      RevisionReader source, RangeQuery query, long revision, RangeKvsEncoder out) {
    int size = 0;
    long count = 0;
    ByteString firstOmittedKey = null;
    try (KeyValueCursor cursor = source.cursor(query.range(), revision)) {
      while (cursor.next()) {
        if (query.bounds().matches(cursor.version.modRevision(), cursor.version.createRevision())) {
          if (query.limit() > 0 && size == query.limit()) {
            firstOmittedKey = UnsafeByteOperations.unsafeWrap(cursor.key);
            break;
          }
          out.append(cursor, !query.keysOnly());
          size++;
        }
        count++;
      }
    }
    if (firstOmittedKey != null) {
      count += source.count(new KeyRange(firstOmittedKey, query.range().rangeEnd()), revision);
    }
    return new RangeResult(out.finish(), size, count, firstOmittedKey != null);
  }

  /**
   * Reads the whole range and sorts it. As an exception, a query with no sort order, a target other
   * than the key, a limit and no filters sorts only the first {@code limit + 1} keys.
   */
  private static RangeResult readSorted(
      RevisionReader source, RangeQuery query, long revision, RangeKvsEncoder out) {
    boolean limitBeforeSort =
        query.order() == SortOrder.NONE && query.bounds().isUnset() && query.limit() > 0;
    RangeSorter sorter = new RangeSorter(query, out);
    long count = 0;
    long matched = 0;
    try (KeyValueCursor cursor = source.cursor(query.range(), revision)) {
      while (cursor.next()) {
        count++;
        if (query.bounds().matches(cursor.version.modRevision(), cursor.version.createRevision())) {
          matched++;
          sorter.add(cursor);
        }
        if (limitBeforeSort && matched > query.limit()) {
          break;
        }
      }
    }
    boolean more = query.limit() > 0 && matched > query.limit();
    if (limitBeforeSort && more) {
      count = source.count(query.range(), revision);
    }
    int size = sorter.drain();
    return new RangeResult(out.finish(), size, count, more);
  }
}
