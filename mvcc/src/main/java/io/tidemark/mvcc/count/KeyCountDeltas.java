package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The list of the keys that were created (delta 1) or deleted (delta -1) since the compact
 * revision, from which keys are counted at a past revision. See docs/internals/format.md for its
 * rows.
 *
 * <p>An instance adds the rows of one write batch, and is not thread-safe.
 */
public final class KeyCountDeltas {
  private static final int ROW_BYTES = 8 * 1024;
  private static final int MAX_PREFIX_BYTES = 64;

  // A delta begins with its revision (8), its value (1) and the length of its key (4).
  private static final int VALUE_OFFSET = Long.BYTES;
  private static final int LENGTH_OFFSET = VALUE_OFFSET + 1;
  private static final int HEADER_BYTES = LENGTH_OFFSET + Integer.BYTES;

  private record Delta(long main, int sub, ByteString key, int value) {}

  private final RowBatch batch;
  private final List<Delta> row = new ArrayList<>();
  private int rowBytes;

  public KeyCountDeltas(RowBatch batch) {
    this.batch = batch;
  }

  /** Adds the creation or deletion of a key. Calls must be in the order of their revisions. */
  public void add(long main, int sub, ByteString key, int delta) {
    row.add(new Delta(main, sub, key, delta));
    rowBytes += HEADER_BYTES + key.size();
    if (rowBytes >= ROW_BYTES) {
      finishRow();
    }
  }

  /** Puts the deltas that are not in a row yet into the batch. */
  public void finishRow() {
    if (row.isEmpty()) {
      return;
    }
    Delta last = row.get(row.size() - 1);
    byte[] prefix =
        last.key.substring(0, Math.min(last.key.size(), MAX_PREFIX_BYTES)).toByteArray();
    int shared = prefix.length;
    ByteBuffer value = ByteBuffer.allocate(rowBytes);
    for (Delta delta : row) {
      int start = value.position() + HEADER_BYTES;
      delta.key.copyTo(value.putLong(delta.main).put((byte) delta.value).putInt(delta.key.size()));
      int mismatch = Arrays.mismatch(prefix, 0, shared, value.array(), start, value.position());
      shared = mismatch < 0 ? shared : mismatch;
    }
    byte[] key = CountKeyCodec.deltasKey(last.main, last.sub, Arrays.copyOf(prefix, shared));
    batch.put(ColumnFamily.COUNT, key, value.array());
    row.clear();
    rowBytes = 0;
  }

  /**
   * Returns how the number of keys in {@code [from, end)} has changed since a revision. Reads every
   * later row, but only the key of a row whose prefix is outside the range.
   *
   * @param rows the rows from {@link CountKeyCodec#deltasAfter} that revision on
   * @param end null if unbounded
   */
  public static long sumAfter(RowIterator rows, long revision, byte[] from, byte @Nullable [] end) {
    long sum = 0;
    for (; rows.isValid(); rows.next()) {
      byte[] rowKey = rows.key();
      if (mayOverlap(rowKey, from, end)) {
        // Only a bound that begins with the row's prefix can divide its keys.
        sum += sumRow(rows.smallValue(), revision, ifUnder(rowKey, from), ifUnder(rowKey, end));
      }
    }
    return sum;
  }

  /** Returns a bound if it begins with the prefix of a row, and otherwise null. */
  private static byte @Nullable [] ifUnder(byte[] rowKey, byte @Nullable [] bound) {
    int start = CountKeyCodec.DELTAS_PREFIX_OFFSET;
    int length = rowKey.length - start;
    return bound != null
            && bound.length > length
            && Arrays.equals(rowKey, start, rowKey.length, bound, 0, length)
        ? bound
        : null;
  }

  private static boolean mayOverlap(byte[] rowKey, byte[] from, byte @Nullable [] end) {
    int start = CountKeyCodec.DELTAS_PREFIX_OFFSET;
    int compared = Math.min(from.length, rowKey.length - start);
    return Arrays.compareUnsigned(rowKey, start, rowKey.length, from, 0, compared) >= 0
        && (end == null || isBelow(rowKey, start, rowKey.length, end));
  }

  private static long sumRow(
      byte[] row, long revision, byte @Nullable [] from, byte @Nullable [] end) {
    long sum = 0;
    for (int at = 0; at < row.length; at = endOf(row, at)) {
      sum += matches(row, at, revision, from, end) ? row[at + VALUE_OFFSET] : 0;
    }
    return sum;
  }

  /**
   * Returns the keys in {@code [from, end)} that have been deleted since a revision, or null if the
   * rows have more than {@code maxBytes}.
   *
   * @param rows as for {@link #sumAfter}
   */
  public static @Nullable NavigableSet<byte[]> deletedAfter(
      RowIterator rows, long revision, byte[] from, byte @Nullable [] end, int maxBytes) {
    NavigableSet<byte[]> deleted = new TreeSet<>(Arrays::compareUnsigned);
    for (long bytes = 0; rows.isValid(); rows.next()) {
      byte[] row = rows.smallValue();
      bytes += row.length;
      if (bytes > maxBytes) {
        return null;
      }
      for (int at = 0; at < row.length; at = endOf(row, at)) {
        if (row[at + VALUE_OFFSET] < 0 && matches(row, at, revision, from, end)) {
          deleted.add(Arrays.copyOfRange(row, at + HEADER_BYTES, endOf(row, at)));
        }
      }
    }
    return deleted;
  }

  private static int endOf(byte[] row, int delta) {
    return delta + HEADER_BYTES + BigEndian.getInt(row, delta + LENGTH_OFFSET);
  }

  private static boolean matches(
      byte[] row, int delta, long revision, byte @Nullable [] from, byte @Nullable [] end) {
    int key = delta + HEADER_BYTES;
    return BigEndian.getLong(row, delta) > revision
        && (from == null || !isBelow(row, key, endOf(row, delta), from))
        && (end == null || isBelow(row, key, endOf(row, delta), end));
  }

  private static boolean isBelow(byte[] bytes, int start, int end, byte[] bound) {
    return Arrays.compareUnsigned(bytes, start, end, bound, 0, bound.length) < 0;
  }
}
