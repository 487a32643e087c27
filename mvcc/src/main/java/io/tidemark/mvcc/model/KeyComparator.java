package io.tidemark.mvcc.model;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/**
 * Compares keys in unsigned lexicographic order. It compares long common prefixes many bytes at a
 * time, whereas protobuf's comparator goes byte by byte.
 *
 * <p>Maps of client keys are sorted by this order rather than hashed: {@link ByteString#hashCode}
 * is a fixed polynomial, so a client could make all of its keys collide.
 */
public final class KeyComparator {
  /**
   * Keys up to this length are compared byte by byte, which is cheaper than allocating the buffers
   * for a bulk comparison.
   */
  private static final int BYTEWISE_THRESHOLD = 32;

  /**
   * The leading bytes of long keys that are compared one by one. If they match, the keys probably
   * share a long prefix, and a bulk comparison pays off.
   */
  private static final int PROBE_BYTES = 2;

  private KeyComparator() {}

  /** Compares two keys, following the contract of {@link java.util.Comparator#compare}. */
  public static int compare(ByteString left, ByteString right) {
    int common = Math.min(left.size(), right.size());
    int bytewiseLength = common > BYTEWISE_THRESHOLD ? PROBE_BYTES : common;
    for (int i = 0; i < bytewiseLength; i++) {
      int order = Byte.compareUnsigned(left.byteAt(i), right.byteAt(i));
      if (order != 0) {
        return order;
      }
    }
    return common > BYTEWISE_THRESHOLD
        ? compareLongKeys(left, right)
        : Integer.compare(left.size(), right.size());
  }

  private static int compareLongKeys(ByteString left, ByteString right) {
    ByteBuffer one = left.asReadOnlyByteBuffer();
    ByteBuffer other = right.asReadOnlyByteBuffer();
    int at = one.mismatch(other);
    if (at < 0) {
      return 0;
    }
    return at < Math.min(one.remaining(), other.remaining())
        ? Byte.compareUnsigned(one.get(one.position() + at), other.get(other.position() + at))
        : Integer.compare(one.remaining(), other.remaining());
  }
}
