package io.tidemark.mvcc.count;

import io.tidemark.mvcc.schema.BigEndian;
import java.util.Arrays;
import java.util.function.BiConsumer;

/**
 * Packs a rollup, the keys created or deleted in a revision interval, into RocksDB rows of several
 * keys each. Keys must be added in ascending order. The writer can be reused for the next rollup
 * after {@link #finish()}. Not thread-safe.
 */
public final class CountRollupRowWriter {
  private static final int MAX_KEYS_PER_ROW = 64;
  private static final int MAX_ROW_BYTES = 8 * 1024;

  private final int level;
  private final int run;
  private final BiConsumer<byte[], byte[]> sink;
  private byte[] rowKey = {};
  private byte[] value = new byte[CountRollupRowReader.VALUE_HEADER_BYTES + 1];
  private int size;
  private int keys;
  private long sum;

  /** Creates a writer that passes the key and value of each completed row to {@code sink}. */
  public CountRollupRowWriter(int level, BiConsumer<byte[], byte[]> sink) {
    this(level, 0, 0, sink);
  }

  /** Creates a writer that continues a run, whose running sum is {@code sum} so far. */
  public CountRollupRowWriter(int level, int run, long sum, BiConsumer<byte[], byte[]> sink) {
    this.level = level;
    this.run = run;
    this.sum = sum;
    this.sink = sink;
  }

  public void add(long rollupStart, byte[] key, int delta) {
    if (keys == MAX_KEYS_PER_ROW || (keys > 0 && size + key.length > MAX_ROW_BYTES)) {
      finishRow();
    }
    if (keys == 0) {
      rowKey = CountKeyCodec.rollupKey(level, rollupStart, run, key);
      BigEndian.putLong(value, 0, sum);
      size = CountRollupRowReader.VALUE_HEADER_BYTES;
    } else {
      ensureCapacity(Integer.BYTES + key.length + 1);
      BigEndian.putInt(value, size, key.length);
      System.arraycopy(key, 0, value, size + Integer.BYTES, key.length);
      size += Integer.BYTES + key.length;
    }
    value[size++] = (byte) delta;
    keys++;
    sum += delta;
  }

  /** Emits the last row of the current rollup. */
  public void finish() {
    if (keys > 0) {
      finishRow();
    }
    sum = 0;
  }

  private void finishRow() {
    sink.accept(rowKey, Arrays.copyOf(value, size));
    keys = 0;
  }

  private void ensureCapacity(int bytes) {
    if (size + bytes > value.length) {
      value = Arrays.copyOf(value, Math.max(size + bytes, 2 * value.length));
    }
  }
}
