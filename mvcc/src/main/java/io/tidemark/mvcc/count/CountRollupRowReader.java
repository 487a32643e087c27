package io.tidemark.mvcc.count;

import io.tidemark.mvcc.schema.BigEndian;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates in ascending order over the keys of one rollup row: those created (delta 1) or deleted
 * (delta -1) in the rollup's revisions. Not thread-safe.
 *
 * <p>The first key is part of the row key. The value holds the sum of the deltas in the rollup's
 * earlier rows (8 bytes) and the first key's delta (1), then for each further key its length (4),
 * the key and its delta (1).
 */
public final class CountRollupRowReader {
  static final int VALUE_HEADER_BYTES = 8;

  private final byte[] value;
  private byte[] keyBuffer;
  private int keyStart;
  private int keyEnd;
  private int position;

  CountRollupRowReader(byte[] rowKey, byte[] value) {
    this.value = value;
    this.keyBuffer = rowKey;
    this.keyStart = CountKeyCodec.ROLLUP_PREFIX_BYTES;
    this.keyEnd = rowKey.length;
    this.position = VALUE_HEADER_BYTES;
  }

  /**
   * Advances to the next key, or returns false if there is none. A new reader is positioned on the
   * first key.
   */
  boolean next() {
    position++;
    if (position >= value.length) {
      return false;
    }
    keyBuffer = value;
    keyStart = position + Integer.BYTES;
    keyEnd = keyStart + BigEndian.getInt(value, position);
    position = keyEnd;
    return true;
  }

  int delta() {
    return value[position];
  }

  byte[] key() {
    return Arrays.copyOfRange(keyBuffer, keyStart, keyEnd);
  }

  boolean isBelow(byte[] bound) {
    return Arrays.compareUnsigned(keyBuffer, keyStart, keyEnd, bound, 0, bound.length) < 0;
  }

  /**
   * Returns the sum of the deltas in the rollup's earlier rows and of this row's keys below {@code
   * bound}.
   *
   * @param bound exclusive; null for no bound
   */
  public static long sumBelow(byte[] rowKey, byte[] value, byte @Nullable [] bound) {
    long sum = BigEndian.getLong(value, 0);
    CountRollupRowReader row = new CountRollupRowReader(rowKey, value);
    do {
      if (bound != null && !row.isBelow(bound)) {
        break;
      }
      sum += row.delta();
    } while (row.next());
    return sum;
  }
}
