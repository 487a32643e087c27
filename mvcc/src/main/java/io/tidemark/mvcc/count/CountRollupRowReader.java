package io.tidemark.mvcc.count;

import io.tidemark.mvcc.schema.BigEndian;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Walks the keys of one row of a run, ascending: keys that came to be (net 1) or ceased to be (net
 * -1) in the revisions of the run.
 *
 * <p>The first key stands in the row's own key. Value: sum of the nets in the run's earlier rows 8,
 * net of the first key 1, then for each further one: length 4, key, net 1. One thread.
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

  /** Moves on; false behind the last key. A new row stands on its first key. */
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

  /** Sum of the nets of the run's keys up to this row's below {@code bound}; null: of all. */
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
