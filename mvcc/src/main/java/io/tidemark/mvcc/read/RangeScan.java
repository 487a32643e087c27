package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.LargeSortException;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.SortOrder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes a range query: applies the sort order, the filters and the limit, and computes {@code
 * more} and {@code count}. Compare etcd's {@code rangeKeys}.
 *
 * <p>Only the first key-values are encoded at once. The others are measured, which reads no values,
 * and encoded when they are {@linkplain #read read}. In between, the scan refers to no view. Used
 * by one thread at a time.
 */
public final class RangeScan {
  /** The start of a key-value: its number, its offset, and the key before it. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Position(long index, long offset, byte @Nullable [] lastKey) {}

  private static final Position START = new Position(0, 0, null);

  private final RangeQuery query;
  private final EarlierWrites earlierWrites;
  private final int fieldNumber;
  private final long revision;
  private ByteString first = ByteString.EMPTY;
  private long size;
  private long bytes;
  private long count;
  private boolean more;
  private long sortBytes;
  private int largestBytes;

  // The key-value in which the last read began, and the one after its end.
  private Position current = START;
  private Position next = START;

  /** The keys of a range that is sorted by another field, unless they have been dropped. */
  private volatile @Nullable List<KeyVersionRow> sorted;

  /**
   * Executes a query.
   *
   * @param source reads at {@code revision}, after the {@code earlierWrites}
   * @param fieldNumber that of the key-values in their response
   * @param firstBytes the most to encode at once
   * @throws LargeSortException if the keys to sort exceed {@code maxSortBytes}
   */
  public RangeScan(
      RevisionReader source,
      long revision,
      RangeQuery query,
      EarlierWrites earlierWrites,
      int fieldNumber,
      long firstBytes,
      long maxSortBytes) {
    this.earlierWrites = earlierWrites;
    this.revision = revision;
    this.query = query;
    this.fieldNumber = fieldNumber;
    if (query.countOnly() || query.range().isEmpty()) {
      count = source.count(query.range());
    } else if (query.isInKeyOrder()) {
      scanInKeyOrder(source, firstBytes);
    } else {
      List<KeyVersionRow> rows = sort(source, maxSortBytes);
      measure(new ListCursor(rows, source), firstBytes);
      sorted = rows;
    }
  }

  private boolean isDescending() {
    return query.order() == SortOrder.DESCEND;
  }

  private boolean matches(KeyValueCursor cursor) {
    return query.bounds().matches(cursor.version.modRevision(), cursor.version.createRevision());
  }

  /** Reads up to the limit, and counts the rest of the range without reading it. */
  private void scanInKeyOrder(RevisionReader source, long firstBytes) {
    try (KeyValueCursor cursor = source.cursor(query.range(), isDescending())) {
      count = measure(cursor, firstBytes);
      if (size == 0 || size != query.limit()) {
        return;
      }
      // The count ignores the filters, so it cannot tell whether a further key matches them.
      boolean filtered = !query.bounds().isUnset();
      while (filtered && !more && cursor.next()) {
        count++;
        more = matches(cursor);
      }
      if (more || !filtered) {
        long rest = source.count(rangeAfter(cursor.key));
        count += rest;
        more |= rest > 0;
      }
    }
  }

  private KeyRange rangeAfter(byte @Nullable [] key) {
    return key == null
        ? query.range()
        : query.range().after(UnsafeByteOperations.unsafeWrap(key), isDescending());
  }

  /** Adds up the key-values until the limit, and returns the keys that it has passed. */
  private long measure(KeyValueCursor cursor, long firstBytes) {
    RangeKvsEncoder out = new RangeKvsEncoder(fieldNumber, !query.keysOnly());
    long passed = 0;
    long encoded = 0;
    byte[] lastEncoded = null;
    for (; (query.limit() <= 0 || size < query.limit()) && cursor.next(); passed++) {
      if (matches(cursor)) {
        int kvBytes = out.sizeOf(cursor);
        largestBytes = Math.max(largestBytes, kvBytes);
        bytes += kvBytes;
        size++;
        if (bytes <= firstBytes) {
          out.append(cursor);
          encoded++;
          lastEncoded = cursor.key;
        }
      }
    }
    first = out.finish();
    next = encoded == size ? START : new Position(encoded, first.size(), lastEncoded);
    return passed;
  }

  /**
   * Sorts the whole range. As an exception, a query with no sort order, a limit and no filters
   * sorts only the first {@code limit + 1} keys.
   */
  private List<KeyVersionRow> sort(RevisionReader source, long maxBytes) {
    boolean limitBeforeSort =
        query.order() == SortOrder.NONE && query.bounds().isUnset() && query.limit() > 0;
    RangeSorter sorter = new RangeSorter(source, query, maxBytes);
    long passed = 0;
    long matched = 0;
    try (KeyValueCursor cursor = source.cursor(query.range(), false)) {
      for (; !(limitBeforeSort && matched > query.limit()) && cursor.next(); passed++) {
        if (matches(cursor)) {
          matched++;
          sorter.add(cursor);
        }
      }
    }
    more = query.limit() > 0 && matched > query.limit();
    count = limitBeforeSort && more ? source.count(query.range()) : passed;
    List<KeyVersionRow> rows = sorter.finish();
    sortBytes = sorter.bytes();
    return rows;
  }

  /** Returns the key-values that were encoded at once, and forgets them. */
  public ByteString takeFirst() {
    ByteString taken = first;
    first = ByteString.EMPTY;
    return taken;
  }

  /**
   * Encodes key-values from an offset on, which must be below {@link #bytes}, and not below that of
   * an earlier call.
   *
   * @param source reads the same state as at the start
   * @param targetBytes it stops at the end of the key-value that reaches this size
   * @throws LargeSortException if the keys must be sorted again, and exceed {@code maxSortBytes}
   */
  public ByteString read(
      RevisionReader source, long offset, long maxKeys, long targetBytes, long maxSortBytes) {
    Position from = next.offset <= offset ? next : current;
    RangeKvsEncoder out = new RangeKvsEncoder(fieldNumber, !query.keysOnly());
    long index = from.index;
    long end = from.offset;
    current = from;
    try (KeyValueCursor cursor = open(source, from, maxSortBytes)) {
      while (index < size && index - current.index < maxKeys && end - offset < targetBytes) {
        if (!cursor.next()) {
          throw new IllegalStateException("a range has changed since it was measured");
        } else if (matches(cursor)) {
          end += out.sizeOf(cursor);
          index++;
          if (end <= offset) {
            current = new Position(index, end, cursor.key);
          } else {
            out.append(cursor);
          }
        }
      }
      next = new Position(index, end, cursor.key);
    }
    return out.finish().substring((int) (offset - current.offset));
  }

  private KeyValueCursor open(RevisionReader source, Position from, long maxSortBytes) {
    if (query.isInKeyOrder()) {
      return source.cursor(rangeAfter(from.lastKey), isDescending());
    }
    List<KeyVersionRow> rows = sorted;
    rows = rows == null ? sort(source, maxSortBytes) : rows;
    sorted = rows;
    return new ListCursor(rows.subList((int) from.index, rows.size()), source);
  }

  /** Drops the sorted keys, which are then sorted again if they are needed. Thread-safe. */
  public void dropSortedKeys() {
    sorted = null;
  }

  /** Returns the heap of the sorted keys. */
  public long sortBytes() {
    return sorted == null ? 0 : sortBytes;
  }

  /** Returns the size of the largest key-value, by which a read may exceed its target size. */
  public long largestBytes() {
    return largestBytes;
  }

  /** Returns the revision at which the range is read. */
  public long revision() {
    return revision;
  }

  public RangeQuery query() {
    return query;
  }

  public EarlierWrites earlierWrites() {
    return earlierWrites;
  }

  /**
   * Returns the whole result, instead of {@link #takeFirst}.
   *
   * @throws ResponseTooLargeException if not all of it was encoded at once
   */
  public RangeResult toResult() {
    if (!isEncoded()) {
      throw new ResponseTooLargeException(first.size());
    }
    return new RangeResult(first, (int) size, count, more);
  }

  /** Returns whether all key-values were encoded at once, and have not been taken yet. */
  public boolean isEncoded() {
    return first.size() == bytes;
  }

  /** Returns the encoded size of all key-values. */
  public long bytes() {
    return bytes;
  }

  /** Returns the number of keys in the range, regardless of the limit and the filters. */
  public long count() {
    return count;
  }

  /** Returns whether the limit has truncated the result. */
  public boolean more() {
    return more;
  }
}
