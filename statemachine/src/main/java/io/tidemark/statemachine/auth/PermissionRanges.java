package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The union of the key ranges of a set of permissions, stored as sorted, disjoint intervals for
 * O(log n) lookups. Immutable. Compare etcd's {@code unifiedRangePermissions} and {@code
 * checkKeyInterval}.
 */
final class PermissionRanges {
  static final PermissionRanges EMPTY = new PermissionRanges(List.of());

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /** Sorted; no two intervals overlap or are adjacent. */
  private final List<Interval> intervals;

  /**
   * A half-open key interval.
   *
   * @param end the exclusive end; null if unbounded
   */
  record Interval(ByteString begin, @Nullable ByteString end) {
    /**
     * Converts etcd's key and {@code range_end}: an empty end selects the single key, and a single
     * zero byte means unbounded.
     */
    static Interval of(ByteString key, ByteString rangeEnd) {
      if (rangeEnd.isEmpty()) {
        return new Interval(key, key.concat(ZERO)); // the key's immediate successor
      }
      return new Interval(key, rangeEnd.equals(ZERO) ? null : rangeEnd);
    }

    boolean isEmpty() {
      return end != null && ORDER.compare(begin, end) >= 0;
    }
  }

  private PermissionRanges(List<Interval> intervals) {
    this.intervals = intervals;
  }

  static PermissionRanges of(List<Interval> ranges) {
    List<Interval> sorted = new ArrayList<>(ranges);
    sorted.removeIf(Interval::isEmpty);
    sorted.sort(Comparator.comparing(Interval::begin, ORDER));
    List<Interval> merged = new ArrayList<>();
    for (Interval interval : sorted) {
      Interval last = merged.isEmpty() ? null : merged.get(merged.size() - 1);
      if (last == null || !reaches(last.end(), interval.begin())) {
        merged.add(interval);
      } else if (!reaches(last.end(), interval.end())) {
        merged.set(merged.size() - 1, new Interval(last.begin(), interval.end()));
      }
    }
    return merged.isEmpty() ? EMPTY : new PermissionRanges(List.copyOf(merged));
  }

  /**
   * Returns whether every key in a request's range is covered. An empty range is checked as its
   * start key, so that it reveals nothing to a client without permission.
   */
  boolean covers(ByteString key, ByteString rangeEnd) {
    Interval interval = floor(key);
    if (interval == null) {
      return false;
    }
    ByteString end = interval.end();
    if (end != null && ORDER.compare(key, end) >= 0) {
      return false;
    }
    return rangeEnd.isEmpty() || reaches(end, rangeEnd.equals(ZERO) ? null : rangeEnd);
  }

  /** Returns whether {@code end} is at or after {@code target}. Null means unbounded. */
  private static boolean reaches(@Nullable ByteString end, @Nullable ByteString target) {
    return end == null || (target != null && ORDER.compare(end, target) >= 0);
  }

  /** Returns the last interval that starts at or before the key, or null if there is none. */
  private @Nullable Interval floor(ByteString key) {
    int low = 0;
    int high = intervals.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (ORDER.compare(intervals.get(middle).begin(), key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low == 0 ? null : intervals.get(low - 1);
  }
}
