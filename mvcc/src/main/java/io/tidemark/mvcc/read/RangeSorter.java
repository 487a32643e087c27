package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.LargeSortException;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Sorts the keys of a range by another field. It keeps no values, and no more keys than twice the
 * query's limit. Ties are in ascending key order, so that all members return the same result.
 * Compare etcd's {@code sortRangeResults}.
 */
final class RangeSorter {
  /** The values that are in memory together while a range is sorted by value. */
  private static final int MAX_LOADED_BYTES = 1 << 20;

  private final RevisionReader source;
  private final RangeQuery query;
  private final Comparator<KeyVersionRow> order;
  private final long limit;
  private final long maxBytes;
  private final List<KeyVersionRow> rows = new ArrayList<>();
  private long bytes;

  /** Once the limit has been reached, the row that a further one must precede. */
  private @Nullable KeyVersionRow last;

  /** Creates a sorter that throws {@link LargeSortException} above {@code maxBytes}. */
  RangeSorter(RevisionReader source, RangeQuery query, long maxBytes) {
    Comparator<KeyVersionRow> byTarget = comparatorFor(query.target());
    Comparator<KeyVersionRow> directed =
        query.order() == SortOrder.DESCEND ? byTarget.reversed() : byTarget;
    this.source = source;
    this.query = query;
    this.order = directed.thenComparing(KeyVersionRow::key, Arrays::compareUnsigned);
    this.limit = query.limit() > 0 ? Math.min(query.limit(), Integer.MAX_VALUE) : Integer.MAX_VALUE;
    this.maxBytes = maxBytes;
  }

  private static Comparator<KeyVersionRow> comparatorFor(SortTarget target) {
    return switch (target) {
      case KEY -> throw new IllegalArgumentException("a cursor returns keys in order");
      case VERSION -> Comparator.comparingLong(row -> row.version().version());
      case CREATE -> Comparator.comparingLong(row -> row.version().createRevision());
      case MOD -> Comparator.comparingLong(row -> row.version().modRevision());
      case VALUE -> Comparator.comparing(row -> row.version().value(), KeyComparator::compare);
    };
  }

  void add(KeyValueCursor cursor) {
    if (last != null) {
      VersionedValue version = isByValue() ? cursor.withValue() : cursor.version;
      if (order.compare(new KeyVersionRow(cursor.key, version), last) > 0) {
        return;
      }
    }
    // A short list keeps its small values, which saves their lookups.
    boolean keepsValue =
        cursor.version.isInline() && bytes < Math.min(MAX_LOADED_BYTES, maxBytes) / 4;
    KeyVersionRow row =
        new KeyVersionRow(cursor.key, keepsValue ? cursor.version : cursor.version.withoutValue());
    rows.add(row);
    bytes += row.heapBytes();
    // Short of memory, it sorts more often, but not for every key.
    if (rows.size() >= 2 * limit || (bytes > maxBytes && rows.size() > limit + limit / 8)) {
      last = comparable(finish().get(rows.size() - 1));
    }
    if (bytes > maxBytes && (rows.size() <= limit || bytes > maxBytes + maxBytes / 4)) {
      throw new LargeSortException(estimateBytes());
    }
  }

  /** Extrapolates from the keys so far, and adds an eighth for longer ones. */
  private long estimateBytes() {
    long keys = Math.min(source.count(query.range()), 2 * limit);
    long bytesSoFar =
        rows.stream().mapToLong(row -> row.heapBytes() - row.version().value().size()).sum();
    return keys * (bytesSoFar / rows.size()) / 8 * 9 + MAX_LOADED_BYTES / 4;
  }

  /** Returns the first rows in order, up to the limit. */
  List<KeyVersionRow> finish() {
    sort(rows);
    while (rows.size() > limit) {
      bytes -= rows.remove(rows.size() - 1).heapBytes();
    }
    return rows;
  }

  /** Returns the heap of the rows. */
  long bytes() {
    return bytes;
  }

  private boolean isByValue() {
    return query.target() == SortTarget.VALUE;
  }

  private KeyVersionRow comparable(KeyVersionRow row) {
    return isByValue()
        ? new KeyVersionRow(row.key(), source.withValue(row.key(), row.version()))
        : row;
  }

  private void sort(List<KeyVersionRow> part) {
    if (!isByValue()) {
      part.sort(order);
      return;
    }
    // A samplesort, which reads each value about twice.
    List<List<KeyVersionRow>> between = new ArrayList<>();
    List<KeyVersionRow> pivots = partition(part, between);
    part.clear();
    for (int i = 0; i < between.size(); i++) {
      if (between.get(i).size() > 1) {
        sort(between.get(i));
      }
      part.addAll(between.set(i, List.of()));
      if (i < pivots.size()) {
        part.add(pivots.get(i));
      }
    }
  }

  /**
   * Sorts as many random rows as fit into memory with their values, and returns them. No two rows
   * are equal, so the result of the sort is not random.
   *
   * @param between receives the other rows before each of those, and after the last
   */
  private List<KeyVersionRow> partition(
      List<KeyVersionRow> part, List<List<KeyVersionRow>> between) {
    NavigableMap<KeyVersionRow, KeyVersionRow> pivots = new TreeMap<>(order);
    for (long loaded = 0; pivots.size() < part.size() && loaded < MAX_LOADED_BYTES; ) {
      int next = pivots.size();
      Collections.swap(part, next, ThreadLocalRandom.current().nextInt(next, part.size()));
      KeyVersionRow withValue = comparable(part.get(next));
      pivots.put(withValue, part.get(next));
      loaded += withValue.heapBytes();
    }
    List<KeyVersionRow> sorted = List.copyOf(pivots.keySet());
    for (int i = 0; i <= sorted.size(); i++) {
      between.add(new ArrayList<>(0));
    }
    for (KeyVersionRow row : part.subList(sorted.size(), part.size())) {
      between.get(-1 - Collections.binarySearch(sorted, comparable(row), order)).add(row);
    }
    return List.copyOf(pivots.values());
  }
}
