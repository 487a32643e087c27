package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.schema.BigEndian;
import org.jspecify.annotations.Nullable;

/** A bucket, or a group of buckets: the keys from {@code start} on below {@code end}. */
public final class CountSpan {
  private static final int BUCKET_ROW_BYTES = 8;
  private static final int GROUP_ROW_BYTES = 12;

  public final ByteString start;

  /** Null for no end. */
  @Nullable ByteString end;

  long keys;

  /** Of a group. */
  int buckets;

  public CountSpan(ByteString start, @Nullable ByteString end, long keys, int buckets) {
    this.start = start;
    this.end = end;
    this.keys = keys;
    this.buckets = buckets;
  }

  boolean contains(ByteString key) {
    return KeyComparator.compare(start, key) <= 0
        && (end == null || KeyComparator.compare(key, end) < 0);
  }

  /** Value of the row: number of keys 8, and for a group number of buckets 4. */
  public byte[] encode(byte code) {
    byte[] row = new byte[code == CountKeyCodec.BUCKET ? BUCKET_ROW_BYTES : GROUP_ROW_BYTES];
    BigEndian.putLong(row, 0, keys);
    if (code == CountKeyCodec.GROUP) {
      BigEndian.putInt(row, Long.BYTES, buckets);
    }
    return row;
  }

  public static long keys(byte[] row) {
    return BigEndian.getLong(row, 0);
  }

  public static int buckets(byte[] row) {
    return row.length == GROUP_ROW_BYTES ? BigEndian.getInt(row, Long.BYTES) : 0;
  }
}
