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

  long keyCount;

  /** Of a group. */
  int bucketCount;

  public CountSpan(ByteString start, @Nullable ByteString end, long keyCount, int bucketCount) {
    this.start = start;
    this.end = end;
    this.keyCount = keyCount;
    this.bucketCount = bucketCount;
  }

  boolean contains(ByteString key) {
    return KeyComparator.compare(start, key) <= 0
        && (end == null || KeyComparator.compare(key, end) < 0);
  }

  /** Value of the row: number of keys 8, and for a group number of buckets 4. */
  public byte[] encode(byte code) {
    byte[] row = new byte[code == CountKeyCodec.BUCKET ? BUCKET_ROW_BYTES : GROUP_ROW_BYTES];
    BigEndian.putLong(row, 0, keyCount);
    if (code == CountKeyCodec.GROUP) {
      BigEndian.putInt(row, Long.BYTES, bucketCount);
    }
    return row;
  }

  public static long decodeKeyCount(byte[] row) {
    return BigEndian.getLong(row, 0);
  }

  public static int decodeBucketCount(byte[] row) {
    return row.length == GROUP_ROW_BYTES ? BigEndian.getInt(row, Long.BYTES) : 0;
  }
}
