package io.tidemark.mvcc.model;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Compares keys in unsigned lexicographic order. It compares long common prefixes many bytes at a
 * time, whereas protobuf's comparator goes byte by byte.
 *
 * <p>Maps of client keys need this order even if they are hashed: {@link ByteString#hashCode} is a
 * fixed polynomial, so a client could make all of its keys collide.
 */
public final class KeyComparator {
  /** Keys up to this length are compared byte by byte, which allocates nothing. */
  private static final int BYTEWISE_THRESHOLD = 32;

  private KeyComparator() {}

  /** Compares two keys, following the contract of {@link java.util.Comparator#compare}. */
  public static int compare(ByteString left, ByteString right) {
    int common = Math.min(left.size(), right.size());
    if (common > BYTEWISE_THRESHOLD) {
      return compareArrays(Slice.of(left, right.size()), Slice.of(right, left.size()));
    }
    for (int i = 0; i < common; i++) {
      int order = Byte.compareUnsigned(left.byteAt(i), right.byteAt(i));
      if (order != 0) {
        return order;
      }
    }
    return Integer.compare(left.size(), right.size());
  }

  private static int compareArrays(Slice one, Slice other) {
    return Arrays.compareUnsigned(one.array, one.from, one.to, other.array, other.from, other.to);
  }

  /** The array behind a key. A {@code ByteString} reveals it only to a {@link ByteOutput}. */
  private static final class Slice extends ByteOutput {
    private static final byte[] EMPTY = {};

    byte[] array = EMPTY;
    int from;
    int to;

    /** If the key is not in one array, copies as much of it as can decide the comparison. */
    static Slice of(ByteString key, int otherLength) {
      Slice slice = new Slice();
      try {
        UnsafeByteOperations.unsafeWriteTo(key, slice);
      } catch (IOException e) {
        throw new AssertionError("a slice performs no I/O", e);
      }
      if (slice.to - slice.from != key.size()) {
        byte[] copy = key.substring(0, Math.min(key.size(), otherLength + 1)).toByteArray();
        slice.writeLazy(copy, 0, copy.length);
      }
      return slice;
    }

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
      array = value;
      from = offset;
      to = offset + length;
    }

    @Override
    public void writeLazy(ByteBuffer value) {}

    @Override
    public void write(byte value) {}

    @Override
    public void write(byte[] value, int offset, int length) {}

    @Override
    public void write(ByteBuffer value) {}
  }
}
