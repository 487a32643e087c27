package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.schema.BigEndian;
import org.jspecify.annotations.Nullable;

/**
 * A key range {@code [start, end)} and its number of keys: either a bucket, the smallest range with
 * a stored count, or a group of consecutive buckets.
 */
public final class CountSpan {
  private static final int BUCKET_ROW_BYTES = 8;
  private static final int GROUP_ROW_BYTES = 12;

  public final ByteString start;

  /** The exclusive end key, or null if unbounded. */
  @Nullable ByteString end;

  long keyCount;

  /** The number of buckets in a group; unused for a bucket. */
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

  /**
   * Encodes the row value: the key count (8 bytes) and, for a group, the bucket count (4 bytes).
   */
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
