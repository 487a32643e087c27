package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import java.util.Arrays;

/**
 * Builds field 2 of a {@code RangeResponse} from stored bytes: each entry is written once, with its
 * tags, straight into the answer. A large answer is made of pieces, so that it's never copied as a
 * whole. One thread.
 */
final class RangeKvsEncoder {
  private static final int KVS_TAG = 0x12;
  private static final int KEY_TAG = 0x0A;
  private static final int CREATE_TAG = 0x10;
  private static final int MOD_TAG = 0x18;
  private static final int VERSION_TAG = 0x20;
  private static final int VALUE_TAG = 0x2A;
  private static final int LEASE_TAG = 0x30;
  private static final int MAX_OVERHEAD_BYTES = 64;
  private static final int FIRST_CAPACITY = 512;
  private static final int PIECE_BYTES = 1024 * 1024;
  private static final long PROTOBUF_BYTES_MAX = 1L << 30;

  private final long bytesMax;
  private ByteString pieces = ByteString.EMPTY;
  private byte[] buffer = new byte[FIRST_CAPACITY];
  private int size;

  /**
   * @param bytesMax of the answer; {@link #append} throws above that
   */
  RangeKvsEncoder(long bytesMax) {
    this.bytesMax = Math.min(bytesMax, PROTOBUF_BYTES_MAX);
  }

  /**
   * For who collects entries before they come here.
   *
   * @throws ResponseTooLargeException if they are too many
   */
  void requireRoom(long bytes) {
    if (pieces.size() + (long) size + bytes > bytesMax) {
      throw new ResponseTooLargeException(bytesMax);
    }
  }

  void append(KeyValueCursor entry, boolean withValue) {
    int valueLength = withValue ? entry.valueLength : 0;
    int length =
        bytesSize(entry.key.length)
            + numberSize(entry.create)
            + numberSize(entry.mod)
            + numberSize(entry.version)
            + bytesSize(valueLength)
            + numberSize(entry.lease);
    reserve(Math.addExact(length, MAX_OVERHEAD_BYTES));
    buffer[size++] = KVS_TAG;
    varint(length);
    bytes(KEY_TAG, entry.key, 0, entry.key.length);
    number(CREATE_TAG, entry.create);
    number(MOD_TAG, entry.mod);
    number(VERSION_TAG, entry.version);
    bytes(VALUE_TAG, entry.buffer, entry.valueOffset, valueLength);
    number(LEASE_TAG, entry.lease);
  }

  /** Hands the bytes over; nothing may be appended afterwards. */
  ByteString finish() {
    return size == 0 ? pieces : pieces.concat(UnsafeByteOperations.unsafeWrap(buffer, 0, size));
  }

  // Absent means zero or empty on the wire: such fields are left out.
  private static int numberSize(long value) {
    return value == 0 ? 0 : 1 + CodedOutputStream.computeUInt64SizeNoTag(value);
  }

  private static int bytesSize(int length) {
    return length == 0 ? 0 : 1 + CodedOutputStream.computeUInt32SizeNoTag(length) + length;
  }

  private void number(int tag, long value) {
    if (value != 0) {
      buffer[size++] = (byte) tag;
      varint(value);
    }
  }

  private void bytes(int tag, byte[] from, int offset, int length) {
    if (length != 0) {
      buffer[size++] = (byte) tag;
      varint(length);
      System.arraycopy(from, offset, buffer, size, length);
      size += length;
    }
  }

  private void varint(long value) {
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      buffer[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    buffer[size++] = (byte) rest;
  }

  private void reserve(int bytes) {
    requireRoom(bytes);
    if (size + bytes <= buffer.length) {
      return;
    }
    if (size >= PIECE_BYTES) {
      pieces = finish();
      buffer = new byte[Math.max(bytes, PIECE_BYTES)];
      size = 0;
    } else {
      buffer = Arrays.copyOf(buffer, Math.max(size + bytes, 2 * buffer.length));
    }
  }
}
