package io.tidemark.mvcc.model;

import com.google.protobuf.ByteString;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.function.Function;

/**
 * A key range in the convention of etcd's API. An empty {@code rangeEnd} means the single {@code
 * key}, and a {@code rangeEnd} of one zero byte means all keys from {@code key} on. Any other value
 * means the half-open interval {@code [key, rangeEnd)} in unsigned byte order.
 */
public record KeyRange(ByteString key, ByteString rangeEnd) {
  private static final ByteString OPEN_END = ByteString.copyFrom(new byte[] {0});

  /** The whole keyspace. */
  public static final KeyRange ALL = new KeyRange(ByteString.EMPTY, OPEN_END);

  /** Its end must be neither empty nor {@link #OPEN_END}, which have other meanings. */
  private static final KeyRange NONE =
      new KeyRange(OPEN_END.concat(OPEN_END), OPEN_END.concat(OPEN_END));

  public KeyRange {
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(rangeEnd, "rangeEnd");
  }

  /** Returns the range that contains only {@code key}. */
  public static KeyRange single(ByteString key) {
    return new KeyRange(key, ByteString.EMPTY);
  }

  /** Returns the range of all keys greater than or equal to {@code key}. */
  public static KeyRange from(ByteString key) {
    return new KeyRange(key, OPEN_END);
  }

  /** Returns the range of all keys that start with {@code prefix}, which may be empty. */
  public static KeyRange prefix(ByteString prefix) {
    for (int i = prefix.size() - 1; i >= 0; i--) {
      int unsigned = prefix.byteAt(i) & 0xff;
      if (unsigned != 0xff) {
        byte[] end = prefix.substring(0, i + 1).toByteArray();
        end[i] = (byte) (unsigned + 1);
        return new KeyRange(prefix, ByteString.copyFrom(end));
      }
    }
    return from(prefix);
  }

  /**
   * Returns the smallest range that contains the keys of all items, or {@link #ALL} if there are no
   * items.
   */
  public static <T> KeyRange enclosing(Iterable<T> items, Function<T, ByteString> keyOf) {
    ByteString lowest = null;
    ByteString highest = ByteString.EMPTY;
    for (T item : items) {
      ByteString key = keyOf.apply(item);
      lowest = lowest == null || KeyComparator.compare(key, lowest) < 0 ? key : lowest;
      highest = KeyComparator.compare(key, highest) > 0 ? key : highest;
    }
    // Copy the bounds, so that they do not pin the rows or requests that back the keys.
    return lowest == null
        ? ALL
        : new KeyRange(
            ByteString.copyFrom(lowest.toByteArray()),
            ByteString.copyFrom(highest.concat(OPEN_END).toByteArray()));
  }

  /** Returns the smallest interval that contains both this range and {@code other}. */
  public KeyRange span(KeyRange other) {
    ByteString lowest = KeyComparator.compare(key, other.key) <= 0 ? key : other.key;
    if (isUnbounded() || other.isUnbounded()) {
      return from(lowest);
    }
    ByteString end = exclusiveEnd();
    ByteString otherEnd = other.exclusiveEnd();
    return new KeyRange(lowest, KeyComparator.compare(end, otherEnd) >= 0 ? end : otherEnd);
  }

  /** Returns the first key after this range, which must be bounded. */
  public ByteString exclusiveEnd() {
    return isSingle() ? key.concat(OPEN_END) : rangeEnd;
  }

  /** Returns the rest of this range for a scan that has passed {@code last}, which is in it. */
  public KeyRange after(ByteString last, boolean descending) {
    if (isSingle() || (descending && KeyComparator.compare(last, OPEN_END) <= 0)) {
      return NONE; // nothing precedes the smallest key
    }
    return descending ? new KeyRange(key, last) : new KeyRange(last.concat(OPEN_END), rangeEnd);
  }

  public boolean isSingle() {
    return rangeEnd.isEmpty();
  }

  public boolean isUnbounded() {
    return rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
  }

  /** Returns whether the range cannot contain any key. */
  public boolean isEmpty() {
    return !isSingle() && !isUnbounded() && KeyComparator.compare(key, rangeEnd) >= 0;
  }

  /** Returns whether the ranges overlap. Neither may be empty. */
  public boolean intersects(KeyRange other) {
    return endsAfter(other.key) && other.endsAfter(key);
  }

  private boolean endsAfter(ByteString start) {
    return isUnbounded()
        || (isSingle()
            ? KeyComparator.compare(start, key) <= 0
            : KeyComparator.compare(start, rangeEnd) < 0);
  }

  /** Returns a view of the entries in this range, of a map in the order of keys. */
  public <V> NavigableMap<ByteString, V> partOf(NavigableMap<ByteString, V> map) {
    return isUnbounded()
        ? map.tailMap(key, true)
        : map.subMap(key, true, isEmpty() ? key : exclusiveEnd(), false);
  }

  public boolean contains(ByteString candidate) {
    if (isSingle()) {
      return key.equals(candidate);
    }
    return KeyComparator.compare(candidate, key) >= 0
        && (isUnbounded() || KeyComparator.compare(candidate, rangeEnd) < 0);
  }
}
