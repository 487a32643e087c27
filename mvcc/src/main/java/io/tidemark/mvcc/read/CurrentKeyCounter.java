package io.tidemark.mvcc.read;

import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.count.CountSpan;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Counts the keys in a range at the current revision. The store keeps a key count for each small
 * key range (bucket) and each group of buckets. This class sums the counts of those that the range
 * covers fully, and scans keys only in the partial bucket at each end.
 */
final class CurrentKeyCounter {
  private CurrentKeyCounter() {}

  /** Returns the number of keys in {@code [from, end)}; a null {@code end} means unbounded. */
  static long count(StoreReader reader, byte[] from, byte @Nullable [] end) {
    return countSpans(reader, CountKeyCodec.GROUP, from, end, end == null);
  }

  /**
   * Sums the counts of the groups or the buckets, as {@code code} selects. Partly covered ends are
   * counted at the next finer level.
   *
   * @param aligned whether {@code end} is known to be the end of a group or bucket at this level
   */
  private static long countSpans(
      StoreReader reader, byte code, byte[] from, byte @Nullable [] end, boolean aligned) {
    byte[] first = null;
    byte[] last = null;
    long keys = 0;
    long lastKeys = 0;
    byte[] bound =
        end == null ? CountKeyCodec.spansUpperBound(code) : CountKeyCodec.spanKey(code, end);
    byte[] start = CountKeyCodec.spanKey(code, from);
    try (RowIterator iterator = reader.newIterator(ColumnFamily.COUNT, start, bound, true)) {
      for (; iterator.isValid(); iterator.next()) {
        last = iterator.key();
        first = first == null ? last : first;
        keys += lastKeys;
        lastKeys = CountSpan.decodeKeyCount(iterator.value());
      }
    }
    if (first == null || last == null) {
      return countFiner(reader, code, from, end, aligned);
    }
    byte[] firstStart = CountKeyCodec.spanStart(first);
    if (!Arrays.equals(from, firstStart)) {
      keys += countFiner(reader, code, from, firstStart, true);
    }
    return aligned
        ? keys + lastKeys
        : keys + countFiner(reader, code, CountKeyCodec.spanStart(last), end, false);
  }

  /** Counts a part of a group by its buckets, or a part of a bucket by its keys. */
  private static long countFiner(
      StoreReader reader, byte code, byte[] from, byte @Nullable [] end, boolean aligned) {
    if (code == CountKeyCodec.GROUP) {
      return countSpans(reader, CountKeyCodec.BUCKET, from, end, aligned);
    }
    long keys = 0;
    try (RowIterator keyRows = reader.newIterator(ColumnFamily.KEYS, from, end, true)) {
      for (; keyRows.isValid(); keyRows.next()) {
        keys++;
      }
    }
    return keys;
  }
}
