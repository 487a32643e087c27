package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Sorts the rows of a range result, buffering no more than the query's limit. Ties are in ascending
 * key order, so that all members return the same result. Compare etcd's {@code sortRangeResults}.
 */
final class RangeSorter {
  private final Comparator<KeyValueCursor> order;
  private final long limit;
  private final PriorityQueue<BufferedRow> heap;
  private final RangeKvsEncoder out;
  private final boolean withValues;
  private final boolean buffersValues;
  private long bufferedBytes;

  /** Creates a sorter that appends its rows to {@code out} in {@link #drain}. */
  RangeSorter(RangeQuery query, RangeKvsEncoder out) {
    Comparator<KeyValueCursor> byTarget = comparatorFor(query.target());
    Comparator<KeyValueCursor> directed =
        query.order() == SortOrder.DESCEND ? byTarget.reversed() : byTarget;
    this.order = directed.thenComparing(RangeSorter::compareKeys);
    this.limit = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
    this.heap = new PriorityQueue<>(order.reversed());
    this.out = out;
    this.withValues = !query.keysOnly();
    this.buffersValues = withValues || query.target() == SortTarget.VALUE;
  }

  void add(KeyValueCursor row) {
    if (heap.size() >= limit) {
      if (order.compare(row, heap.element()) >= 0) {
        return;
      }
      bufferedBytes -= heap.remove().bytes();
    }
    BufferedRow buffered = new BufferedRow(row, buffersValues);
    bufferedBytes += buffered.bytes();
    out.checkSizeLimit(bufferedBytes);
    heap.add(buffered);
  }

  /** Appends the rows in order and returns their number. */
  int drain() {
    List<KeyValueCursor> rows = new ArrayList<>(heap);
    heap.clear();
    rows.sort(order.reversed());
    int size = rows.size();
    while (!rows.isEmpty()) {
      out.append(rows.remove(rows.size() - 1), withValues); // Frees each row as the response grows.
    }
    return size;
  }

  private static Comparator<KeyValueCursor> comparatorFor(SortTarget target) {
    return switch (target) {
      case KEY -> RangeSorter::compareKeys;
      case VERSION -> Comparator.comparingLong(row -> row.version.version());
      case CREATE -> Comparator.comparingLong(row -> row.version.createRevision());
      case MOD -> Comparator.comparingLong(row -> row.version.modRevision());
      case VALUE -> RangeSorter::compareValues;
    };
  }

  private static int compareKeys(KeyValueCursor a, KeyValueCursor b) {
    return Arrays.compareUnsigned(a.key, b.key);
  }

  private static int compareValues(KeyValueCursor a, KeyValueCursor b) {
    return KeyComparator.compare(a.toVersion().value(), b.toVersion().value());
  }

  /** A copy of a cursor's current row. */
  private static final class BufferedRow extends KeyValueCursor {
    private static final int OBJECT_OVERHEAD_BYTES = 128;

    private final int valueBytes;

    BufferedRow(KeyValueCursor row, boolean withValue) {
      copyFrom(row);
      valueBytes = withValue ? version.valueBytes() : 0;
      if (!withValue) {
        version = version.withoutValue();
      }
    }

    /** Decides whether a transaction is rejected, so it must not depend on the row format. */
    long bytes() {
      return OBJECT_OVERHEAD_BYTES + key.length + (long) valueBytes;
    }

    @Override
    public boolean next() {
      return false;
    }

    @Override
    public void close() {}
  }
}
