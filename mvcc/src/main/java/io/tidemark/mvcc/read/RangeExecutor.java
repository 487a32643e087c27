package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.SortOrder;

/** Answers range queries: order, filters, limit, "more" and count. */
public final class RangeExecutor {
  private RangeExecutor() {}

  /**
   * @param bytesMax of the entries
   * @throws ResponseTooLargeException above that
   */
  public static RangeResult answer(RevisionReader source, RangeQuery query, long bytesMax) {
    long revision = source.resolve(query.revision());
    if (query.range().isEmpty()) {
      return RangeResult.EMPTY;
    }
    if (query.countOnly()) {
      return new RangeResult(ByteString.EMPTY, 0, source.count(query.range(), revision), false);
    }
    if (!query.isInKeyOrder()) {
      return sorted(source, query, revision, new RangeKvsEncoder(bytesMax));
    }
    return query.bounds().isUnset()
        ? inKeyOrder(source, query, revision, new RangeKvsEncoder(bytesMax))
        : filtered(source, query, revision, new RangeKvsEncoder(bytesMax));
  }

  /** Reads no further than the limit; what is left is only counted. */
  private static RangeResult inKeyOrder(
      RevisionReader source, RangeQuery query, long revision, RangeKvsEncoder out) {
    int size = 0;
    ByteString firstLeftOut = null;
    try (KeyValueCursor cursor = source.cursor(query.range(), revision)) {
      while (cursor.next()) {
        if (query.limit() > 0 && size == query.limit()) {
          firstLeftOut = UnsafeByteOperations.unsafeWrap(cursor.key);
          break;
        }
        out.append(cursor, !query.keysOnly());
        size++;
      }
    }
    if (firstLeftOut == null) {
      return new RangeResult(out.finish(), size, size, false);
    }
    long left = source.count(new KeyRange(firstLeftOut, query.range().rangeEnd()), revision);
    return new RangeResult(out.finish(), size, size + left, true);
  }

  /** Reads on until one more row than the limit passes the filters, which the count ignores. */
  private static RangeResult filtered(
      RevisionReader source, RangeQuery query, long revision, RangeKvsEncoder out) {
    int size = 0;
    long seen = 0;
    try (KeyValueCursor cursor = source.cursor(query.range(), revision)) {
      while (cursor.next()) {
        seen++;
        if (!query.bounds().admit(cursor.mod, cursor.create)) {
          continue;
        }
        if (query.limit() > 0 && size == query.limit()) {
          return new RangeResult(out.finish(), size, source.count(query.range(), revision), true);
        }
        out.append(cursor, !query.keysOnly());
        size++;
      }
    }
    return new RangeResult(out.finish(), size, seen, false);
  }

  /**
   * Reads everything, then sorts. One combination differs: with no order, a target other than the
   * key, a limit and no filters, the first {@code limit + 1} keys are taken and only they are
   * sorted.
   */
  private static RangeResult sorted(
      RevisionReader source, RangeQuery query, long revision, RangeKvsEncoder out) {
    boolean cutFirst =
        query.order() == SortOrder.NONE && query.bounds().isUnset() && query.limit() > 0;
    RangeSorter rows = new RangeSorter(query, out);
    long count = 0;
    long admitted = 0;
    try (KeyValueCursor cursor = source.cursor(query.range(), revision)) {
      while (cursor.next()) {
        count++;
        if (query.bounds().admit(cursor.mod, cursor.create)) {
          admitted++;
          rows.add(cursor);
        }
        if (cutFirst && admitted > query.limit()) {
          break;
        }
      }
    }
    boolean more = query.limit() > 0 && admitted > query.limit();
    if (cutFirst && more) {
      count = source.count(query.range(), revision);
    }
    int size = rows.drain();
    return new RangeResult(out.finish(), size, count, more);
  }
}
