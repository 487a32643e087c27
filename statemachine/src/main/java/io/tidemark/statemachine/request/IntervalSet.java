package io.tidemark.statemachine.request;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * A set of keys stored as disjoint half-open intervals, so that a lookup is O(log n) even for a
 * malicious request.
 */
final class IntervalSet {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /**
   * Maps each interval's start to its end, in unsigned order. No two intervals overlap or are
   * adjacent.
   */
  private final TreeMap<ByteString, ByteString> ends = new TreeMap<>(KeyComparator::compare);

  void addSingle(ByteString key) {
    add(key, key.concat(ZERO)); // the key's immediate successor
  }

  /** Adds [begin, end). Does nothing if the interval is empty. */
  void add(ByteString begin, ByteString end) {
    if (KeyComparator.compare(begin, end) >= 0) {
      return;
    }
    ByteString first = begin;
    ByteString last = end;
    Map.Entry<ByteString, ByteString> left = ends.floorEntry(begin);
    if (left != null && KeyComparator.compare(left.getValue(), begin) >= 0) {
      first = left.getKey();
      last = max(last, left.getValue());
      ends.remove(first);
    }
    Map.Entry<ByteString, ByteString> right = ends.ceilingEntry(first);
    while (right != null && KeyComparator.compare(right.getKey(), last) <= 0) {
      last = max(last, right.getValue());
      ends.remove(right.getKey());
      right = ends.ceilingEntry(first);
    }
    ends.put(first, last);
  }

  void addAll(IntervalSet other) {
    other.ends.forEach(this::add);
  }

  boolean contains(ByteString key) {
    Map.Entry<ByteString, ByteString> interval = ends.floorEntry(key);
    return interval != null && KeyComparator.compare(key, interval.getValue()) < 0;
  }

  private static ByteString max(ByteString left, ByteString right) {
    return KeyComparator.compare(left, right) >= 0 ? left : right;
  }
}
