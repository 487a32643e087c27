package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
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

  private final ValueReader values;
  private final RangeQuery query;
  private final Comparator<KeyVersionRow> order;
  private final long limit;
  private final long maxBytes;
  private final List<KeyVersionRow> rows = new ArrayList<>();
  private long bytes;
  private long peakBytes;

  /** Once the limit has been reached, the row that a further one must precede. */
  private @Nullable KeyVersionRow last;

  /** Creates a sorter that throws {@link ResponseTooLargeException} above {@code maxBytes}. */
  RangeSorter(ValueReader values, RangeQuery query, long maxBytes) {
    Comparator<KeyVersionRow> byTarget = comparatorFor(query.target());
    Comparator<KeyVersionRow> directed =
        query.order() == SortOrder.DESCEND ? byTarget.reversed() : byTarget;
    this.values = values;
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
    boolean keepsValue = cursor.version.isInline() && bytes < MAX_LOADED_BYTES / 4;
    KeyVersionRow row =
        new KeyVersionRow(cursor.key, keepsValue ? cursor.version : cursor.version.withoutValue());
    rows.add(row);
    bytes += row.heapBytes();
    peakBytes = Math.max(peakBytes, bytes);
    // Short of memory, it sorts more often, but not for every key.
    if (rows.size() >= 2 * limit || (bytes > maxBytes && rows.size() > limit + limit / 8)) {
      last = comparable(finish().get(rows.size() - 1));
    }
    if (bytes > maxBytes && (rows.size() <= limit || bytes > maxBytes + maxBytes / 4)) {
      throw new ResponseTooLargeException(maxBytes);
    }
  }

  /** Returns the first rows in order, up to the limit. */
  List<KeyVersionRow> finish() {
    sort(rows);
    while (rows.size() > limit) {
      bytes -= rows.remove(rows.size() - 1).heapBytes();
    }
    return rows;
  }

  /** Returns the most heap that the rows have taken. */
  long peakBytes() {
    return peakBytes;
  }

  private boolean isByValue() {
    return query.target() == SortTarget.VALUE;
  }

  private KeyVersionRow comparable(KeyVersionRow row) {
    return isByValue()
        ? new KeyVersionRow(row.key(), values.withValue(row.key(), row.version()))
        : row;
  }

  /** Splits the rows as quicksort does, until the values of each part fit into memory. */
  private void sort(List<KeyVersionRow> part) {
    if (!isByValue()) {
      part.sort(order);
    } else if (part.stream().mapToLong(row -> row.version().valueBytes()).sum()
        <= MAX_LOADED_BYTES) {
      List<Map.Entry<KeyVersionRow, KeyVersionRow>> loaded = new ArrayList<>(part.size());
      part.forEach(row -> loaded.add(Map.entry(comparable(row), row)));
      loaded.sort(Map.Entry.comparingByKey(order));
      for (int i = 0; i < part.size(); i++) {
        part.set(i, loaded.get(i).getValue());
      }
    } else if (part.size() > 1) {
      int pivot = partition(part);
      sort(part.subList(0, pivot));
      sort(part.subList(pivot + 1, part.size()));
    }
  }

  /** Returns the final position of a random row. No two are equal, so the order is not random. */
  private int partition(List<KeyVersionRow> part) {
    int end = part.size() - 1;
    Collections.swap(part, ThreadLocalRandom.current().nextInt(part.size()), end);
    KeyVersionRow pivot = comparable(part.get(end));
    int below = 0;
    for (int i = 0; i < end; i++) {
      if (order.compare(comparable(part.get(i)), pivot) < 0) {
        Collections.swap(part, i, below++);
      }
    }
    Collections.swap(part, below, end);
    return below;
  }
}
