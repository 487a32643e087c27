package io.tidemark.mvcc.model;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;

/**
 * A union of key ranges. A lookup takes O(log n) time for n ranges, and an addition amortized O(log
 * n). Not thread-safe, but any number of threads may read a set that is no longer modified.
 */
public final class KeyRangeSet {
  /**
   * The smallest valid key, a single zero byte. A range that ends here is empty and must be left
   * out, because etcd reads that range end as "unbounded".
   */
  private static final Key LOWEST_KEY = new Key(ByteString.copyFrom(new byte[] {0}));

  private final RangeSet<Key> ranges = TreeRangeSet.create();

  private record Key(ByteString bytes) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      return KeyComparator.compare(bytes, other.bytes);
    }
  }

  /** Adds a range, which may be empty. */
  public void add(KeyRange range) {
    if (!range.isEmpty()) {
      ranges.add(toRange(range));
    }
  }

  public void addAll(KeyRangeSet other) {
    ranges.addAll(other.ranges);
  }

  public boolean contains(ByteString key) {
    return ranges.contains(new Key(key));
  }

  /**
   * Returns whether the sets together contain every key of {@code range}. An empty range counts as
   * contained only if its start key is, so that it cannot pass every permission check.
   */
  public static boolean unionEncloses(List<KeyRangeSet> sets, KeyRange range) {
    boolean startSuffices = range.isSingle() || range.isEmpty();
    Key next = new Key(range.key());
    for (int i = 0, misses = 0; misses < sets.size(); i = (i + 1) % sets.size()) {
      Range<Key> found = sets.get(i).ranges.rangeContaining(next);
      if (found == null) {
        misses++;
      } else if (startSuffices
          || !found.hasUpperBound()
          || !range.contains(found.upperEndpoint().bytes())) {
        return true;
      } else {
        next = found.upperEndpoint();
        misses = 0;
      }
    }
    return false;
  }

  /** Returns the parts of {@code range} that are not in this set, in ascending order. */
  public List<KeyRange> complementIn(KeyRange range) {
    return partsIn(ranges.complement(), range);
  }

  /** Returns the parts of {@code range} that are in this set, in ascending order. */
  public List<KeyRange> intersection(KeyRange range) {
    return partsIn(ranges, range);
  }

  private static List<KeyRange> partsIn(RangeSet<Key> set, KeyRange range) {
    List<KeyRange> parts = new ArrayList<>(1);
    if (range.isEmpty()) {
      return parts;
    }
    for (Range<Key> part : set.subRangeSet(toRange(range)).asRanges()) {
      ByteString start = part.lowerEndpoint().bytes();
      if (!part.hasUpperBound()) {
        parts.add(KeyRange.from(start));
      } else if (part.upperEndpoint().compareTo(LOWEST_KEY) > 0) {
        parts.add(new KeyRange(start, part.upperEndpoint().bytes()));
      }
    }
    return parts;
  }

  private static Range<Key> toRange(KeyRange range) {
    Key start = new Key(range.key());
    return range.isUnbounded()
        ? Range.atLeast(start)
        : Range.closedOpen(start, new Key(range.exclusiveEnd()));
  }
}
