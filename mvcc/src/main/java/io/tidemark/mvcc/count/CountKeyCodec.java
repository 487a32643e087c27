package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.schema.BigEndian;
import java.util.Arrays;

/**
 * Encodes the row keys of the {@code count} column family.
 *
 * <p>The key of a bucket or group is its type code followed by its start key. The key of a rollup
 * row is one byte for type and level, the rollup's first revision, its run, and the first user key
 * in the row. The rows of a run are sorted and have running sums. A rollup has only run 0, except
 * that a revision has another for each deferred deletion.
 */
public final class CountKeyCodec {
  public static final byte BUCKET = 1;
  public static final byte GROUP = 2;

  /** The run of rows that each have one key and no running sum, because they may be replaced. */
  public static final int UNSUMMED_RUN = -1;

  static final int ROLLUP_PREFIX_BYTES = 13;
  private static final int ROLLUP = 0x10;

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

  /** Returns the lower bound of the row keys of the rollup with this level and start revision. */
  public static byte[] rollupKey(int level, long startRevision) {
    byte[] out = new byte[ROLLUP_PREFIX_BYTES];
    out[0] = (byte) (ROLLUP + level);
    BigEndian.putLong(out, 1, startRevision);
    return out;
  }

  public static byte[] rollupKey(int level, long startRevision, int run, byte[] key) {
    byte[] out = Arrays.copyOf(rollupKey(level, startRevision), ROLLUP_PREFIX_BYTES + key.length);
    BigEndian.putInt(out, ROLLUP_PREFIX_BYTES - Integer.BYTES, run);
    System.arraycopy(key, 0, out, ROLLUP_PREFIX_BYTES, key.length);
    return out;
  }

  public static int run(byte[] rollupKey) {
    return BigEndian.getInt(rollupKey, ROLLUP_PREFIX_BYTES - Integer.BYTES);
  }

  public static boolean isSameRun(byte[] rollupKey, byte[] other) {
    return other.length >= ROLLUP_PREFIX_BYTES
        && Arrays.equals(rollupKey, 0, ROLLUP_PREFIX_BYTES, other, 0, ROLLUP_PREFIX_BYTES);
  }

  public static boolean hasLevel(int level, byte[] rollupKey) {
    return rollupKey[0] == ROLLUP + level;
  }

  public static long rollupStartRevision(byte[] rollupKey) {
    return BigEndian.getLong(rollupKey, 1);
  }
}
