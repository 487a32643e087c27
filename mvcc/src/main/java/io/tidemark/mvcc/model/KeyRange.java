package io.tidemark.mvcc.model;

import com.google.protobuf.ByteString;
import java.util.Objects;
import java.util.function.Function;

/**
 * A set of keys as the wire spells it: an empty {@code rangeEnd} means the single {@code key}, a
 * {@code rangeEnd} of one zero byte means every key from {@code key} on, anything else the
 * half-open interval {@code [key, rangeEnd)} in unsigned byte order.
 */
public record KeyRange(ByteString key, ByteString rangeEnd) {
  private static final ByteString OPEN_END = ByteString.copyFrom(new byte[] {0});

  /** Every key there can be. */
  public static final KeyRange ALL = new KeyRange(ByteString.EMPTY, OPEN_END);

  public KeyRange {
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(rangeEnd, "rangeEnd");
  }

  /** The range that holds {@code key} only. */
  public static KeyRange single(ByteString key) {
    return new KeyRange(key, ByteString.EMPTY);
  }

  /** Every key from {@code key} on. */
  public static KeyRange from(ByteString key) {
    return new KeyRange(key, OPEN_END);
  }

  /** Every key that begins with {@code prefix}; all keys for an empty prefix. */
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

  /** The narrowest range that has the keys of all these in it; every key when there are none. */
  public static <T> KeyRange enclosing(Iterable<T> items, Function<T, ByteString> keyOf) {
    ByteString lowest = null;
    ByteString highest = ByteString.EMPTY;
    for (T item : items) {
      ByteString key = keyOf.apply(item);
      lowest = lowest == null || KeyComparator.compare(key, lowest) < 0 ? key : lowest;
      highest = KeyComparator.compare(key, highest) > 0 ? key : highest;
    }
    // Copies: keys may hold on to the rows or requests that they came in.
    return lowest == null
        ? ALL
        : new KeyRange(
            ByteString.copyFrom(lowest.toByteArray()),
            ByteString.copyFrom(highest.concat(OPEN_END).toByteArray()));
  }

  /** An interval that has this range and the other in it, and nothing beyond both. */
  public KeyRange span(KeyRange other) {
    ByteString lowest = KeyComparator.compare(key, other.key) <= 0 ? key : other.key;
    if (isUnbounded() || other.isUnbounded()) {
      return from(lowest);
    }
    ByteString end = exclusiveEnd();
    ByteString otherEnd = other.exclusiveEnd();
    return new KeyRange(lowest, KeyComparator.compare(end, otherEnd) >= 0 ? end : otherEnd);
  }

  /** The first key behind a range that has an end. */
  public ByteString exclusiveEnd() {
    return isSingle() ? key.concat(OPEN_END) : rangeEnd;
  }

  public boolean isSingle() {
    return rangeEnd.isEmpty();
  }

  public boolean isUnbounded() {
    return rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
  }

  /** True when no key can be inside. */
  public boolean isEmpty() {
    return !isSingle() && !isUnbounded() && KeyComparator.compare(key, rangeEnd) >= 0;
  }

  /** Whether a key can be in both, neither of which is empty. */
  public boolean intersects(KeyRange other) {
    return endsAfter(other.key) && other.endsAfter(key);
  }

  private boolean endsAfter(ByteString start) {
    return isUnbounded()
        || (isSingle()
            ? KeyComparator.compare(start, key) <= 0
            : KeyComparator.compare(start, rangeEnd) < 0);
  }

  public boolean contains(ByteString candidate) {
    if (isSingle()) {
      return key.equals(candidate);
    }
    return KeyComparator.compare(candidate, key) >= 0
        && (isUnbounded() || KeyComparator.compare(candidate, rangeEnd) < 0);
  }
}
