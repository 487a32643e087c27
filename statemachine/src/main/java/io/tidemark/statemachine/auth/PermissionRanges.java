package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a set of permissions covers together: disjoint intervals, ascending, so that a
 * question costs the logarithm of their number. Immutable.
 */
final class PermissionRanges {
  static final PermissionRanges EMPTY = new PermissionRanges(List.of());

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /** Neither overlapping nor touching. */
  private final List<Interval> intervals;

  /**
   * Half-open.
   *
   * @param end null for no end
   */
  record Interval(ByteString begin, @Nullable ByteString end) {
    /** In the words of a request: no end is the single key, one zero byte is no end. */
    static Interval of(ByteString key, ByteString rangeEnd) {
      if (rangeEnd.isEmpty()) {
        return new Interval(key, key.concat(ZERO)); // nothing sorts between the two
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
   * Whether every key of a request's range is covered. A range that holds no key counts as its
   * first key, so that asking for nothing tells nothing either.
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

  /** Whether an interval that begins early enough and ends at {@code end} goes on up to there. */
  private static boolean reaches(@Nullable ByteString end, @Nullable ByteString target) {
    return end == null || (target != null && ORDER.compare(end, target) >= 0);
  }

  /** The last interval that doesn't begin after the key. */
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
