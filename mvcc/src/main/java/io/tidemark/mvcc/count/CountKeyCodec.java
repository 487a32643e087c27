package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes the row keys of the {@code count} column family.
 *
 * <p>The key of a bucket or group is its type code followed by its start key. The key of a row of
 * {@link KeyCountDeltas} is its type code, the revision of its last change, and a prefix that all
 * its keys share.
 */
public final class CountKeyCodec {
  public static final byte BUCKET = 1;
  public static final byte GROUP = 2;
  public static final byte DELTAS = 3;

  static final int DELTAS_PREFIX_OFFSET = 1 + Long.BYTES + Integer.BYTES;

  private CountKeyCodec() {}

  public static byte[] spanKey(byte code, ByteString start) {
    byte[] out = new byte[1 + start.size()];
    out[0] = code;
    start.copyTo(out, 1);
    return out;
  }

  public static byte[] spanKey(byte code, byte[] start) {
    byte[] out = new byte[1 + start.length];
    out[0] = code;
    System.arraycopy(start, 0, out, 1, start.length);
    return out;
  }

  public static byte[] spanStart(byte[] spanKey) {
    return Arrays.copyOfRange(spanKey, 1, spanKey.length);
  }

  /**
   * Returns the exclusive upper bound of the row keys of all buckets, or of all groups, as {@code
   * code} selects.
   */
  public static byte[] spansUpperBound(byte code) {
    return new byte[] {(byte) (code + 1)};
  }

  /** Returns the lower bound of the rows with a delta whose revision is above the given one. */
  public static byte[] deltasAfter(long revision) {
    return deltasKey(revision + 1, 0, new byte[0]);
  }

  static byte[] deltasKey(long main, int sub, byte[] prefix) {
    return ByteBuffer.allocate(DELTAS_PREFIX_OFFSET + prefix.length)
        .put(DELTAS)
        .putLong(main)
        .putInt(sub)
        .put(prefix)
        .array();
  }
}
