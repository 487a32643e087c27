package io.tidemark.raftcore.ratis.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Converts between protobuf's {@code ByteString} and Ratis's shaded copy of that class, without
 * copying where possible. The backing arrays are shared and must not be modified afterwards.
 */
public final class ShadedByteStrings {
  private ShadedByteStrings() {}

  /** Converts a byte string to Ratis's shaded type. */
  public static org.apache.ratis.thirdparty.com.google.protobuf.ByteString toRatis(
      ByteString bytes) {
    ArrayCapture capture = new ArrayCapture(bytes.size());
    try {
      UnsafeByteOperations.unsafeWriteTo(bytes, capture.unshaded());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations.unsafeWrap(
        capture.array, capture.offset, capture.length);
  }

  /** Converts a byte string from Ratis's shaded type. */
  public static ByteString fromRatis(
      org.apache.ratis.thirdparty.com.google.protobuf.ByteString bytes) {
    ArrayCapture capture = new ArrayCapture(bytes.size());
    try {
      org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations.unsafeWriteTo(
          bytes, capture.shaded());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return UnsafeByteOperations.unsafeWrap(capture.array, capture.offset, capture.length);
  }

  /**
   * Captures the backing array of a contiguous byte string, or copies a fragmented one.
   *
   * <p>{@link #unshaded} and {@link #shaded} are duplicates because the two {@code ByteOutput}
   * types are unrelated abstract classes.
   */
  private static final class ArrayCapture {
    private final int size;
    private byte[] array = new byte[0];
    private int offset;
    private int length;

    ArrayCapture(int size) {
      this.size = size;
    }

    void append(byte[] value, int from, int count, boolean mayRetain) {
      if (count == 0) {
        return;
      }
      if (length == 0 && count == size && mayRetain) {
        array = value;
        offset = from;
      } else {
        if (length == 0) {
          array = new byte[size];
        }
        System.arraycopy(value, from, array, length, count);
      }
      length += count;
    }

    void append(ByteBuffer value) {
      byte[] copy = new byte[value.remaining()];
      value.get(copy);
      append(copy, 0, copy.length, true);
    }

    com.google.protobuf.ByteOutput unshaded() {
      return new com.google.protobuf.ByteOutput() {
        @Override
        public void write(byte value) {
          append(new byte[] {value}, 0, 1, true);
        }

        @Override
        public void write(byte[] value, int from, int count) {
          append(value, from, count, false);
        }

        @Override
        public void writeLazy(byte[] value, int from, int count) {
          append(value, from, count, true);
        }

        @Override
        public void write(ByteBuffer value) {
          append(value);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
          append(value);
        }
      };
    }

    org.apache.ratis.thirdparty.com.google.protobuf.ByteOutput shaded() {
      return new org.apache.ratis.thirdparty.com.google.protobuf.ByteOutput() {
        @Override
        public void write(byte value) {
          append(new byte[] {value}, 0, 1, true);
        }

        @Override
        public void write(byte[] value, int from, int count) {
          append(value, from, count, false);
        }

        @Override
        public void writeLazy(byte[] value, int from, int count) {
          append(value, from, count, true);
        }

        @Override
        public void write(ByteBuffer value) {
          append(value);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
          append(value);
        }
      };
    }
  }
}
