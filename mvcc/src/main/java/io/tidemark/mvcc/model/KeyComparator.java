package io.tidemark.mvcc.model;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/**
 * The order of keys, by unsigned bytes. Compares many bytes at a time where keys have long prefixes
 * in common; protobuf's own comparator takes one byte after the other.
 *
 * <p>Tables of client keys are sorted by this order rather than hashed: {@link ByteString#hashCode}
 * is a fixed polynomial, so a client could make all of its keys collide.
 */
public final class KeyComparator {
  /** So many bytes one by one cost less than allocating the four buffers. */
  private static final int BYTEWISE_THRESHOLD = 32;

  /** Long keys that agree in so many bytes probably share a long prefix. */
  private static final int PROBE_BYTES = 2;

  private KeyComparator() {}

  /** As a {@link java.util.Comparator} does. */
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
