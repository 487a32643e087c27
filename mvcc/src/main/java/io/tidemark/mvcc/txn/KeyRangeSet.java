package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The union of non-empty key ranges. Not thread-safe. */
final class KeyRangeSet {
  /** Disjoint intervals, indexed by start key. */
  private final NavigableMap<ByteString, KeyRange> intervals =
      new TreeMap<>(KeyComparator::compare);

  void add(KeyRange range) {
    KeyRange union = range.span(range);
    for (Iterator<KeyRange> it = from(range.key()).iterator(); it.hasNext(); ) {
      KeyRange interval = it.next();
      if (!interval.intersects(range)) {
        break;
      }
      union = union.span(interval);
      it.remove();
    }
    intervals.put(union.key(), union);
  }

  boolean contains(ByteString key) {
    Map.Entry<ByteString, KeyRange> floor = intervals.floorEntry(key);
    return floor != null && floor.getValue().contains(key);
  }

  /** Returns the parts of an interval that are not in this set, in ascending order. */
  List<KeyRange> complementIn(KeyRange range) {
    List<KeyRange> gaps = new ArrayList<>(1);
    ByteString start = range.key();
    for (KeyRange interval : from(start)) {
      if (!interval.intersects(range)) {
        break;
      }
      KeyRange gap = new KeyRange(start, interval.key());
      // As a range end, the two lowest keys mean "single key" and "unbounded". No valid key is
      // below them, so such a gap is empty.
      if (!gap.isSingle() && !gap.isUnbounded() && !gap.isEmpty()) {
        gaps.add(gap);
      }
      if (interval.isUnbounded()) {
        return gaps;
      }
      start = interval.rangeEnd();
    }
    KeyRange tail = new KeyRange(start, range.rangeEnd());
    if (!tail.isEmpty()) {
      gaps.add(tail);
    }
    return gaps;
  }

  /** Returns the intervals that end after {@code key}. */
  private Collection<KeyRange> from(ByteString key) {
    return intervals.tailMap(contains(key) ? intervals.floorKey(key) : key, true).values();
  }
}
