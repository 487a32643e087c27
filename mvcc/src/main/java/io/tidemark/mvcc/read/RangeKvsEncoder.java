package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.ChunkedBytes;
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
  private static final int INITIAL_CAPACITY = 512;

  private static final long MAX_PROTOBUF_BYTES = 1L << 30;

  private final long maxBytes;
  private ByteString chunks = ByteString.EMPTY;
  private byte[] buffer = new byte[INITIAL_CAPACITY];
  private int size;

  /**
   * @param maxBytes of the answer; {@link #append} throws above that
   */
  RangeKvsEncoder(long maxBytes) {
    this.maxBytes = Math.min(maxBytes, MAX_PROTOBUF_BYTES);
  }

  /**
   * For who collects entries before they come here.
   *
   * @throws ResponseTooLargeException if they are too many
   */
  void checkSizeLimit(long bytes) {
    if (chunks.size() + (long) size + bytes > maxBytes) {
      throw new ResponseTooLargeException(maxBytes);
    }
  }

  void append(KeyValueCursor entry, boolean withValue) {
    int valueLength = withValue ? entry.valueLength : 0;
    int length =
        bytesFieldSize(entry.key.length)
            + varintFieldSize(entry.createRevision)
            + varintFieldSize(entry.modRevision)
            + varintFieldSize(entry.version)
            + bytesFieldSize(valueLength)
            + varintFieldSize(entry.lease);
    ensureCapacity(Math.addExact(length, MAX_OVERHEAD_BYTES));
    buffer[size++] = KVS_TAG;
    writeVarint(length);
    writeBytesField(KEY_TAG, entry.key, 0, entry.key.length);
    writeVarintField(CREATE_TAG, entry.createRevision);
    writeVarintField(MOD_TAG, entry.modRevision);
    writeVarintField(VERSION_TAG, entry.version);
    writeBytesField(VALUE_TAG, entry.buffer, entry.valueOffset, valueLength);
    writeVarintField(LEASE_TAG, entry.lease);
  }

  /** Hands the bytes over; nothing may be appended afterwards. */
  ByteString finish() {
    return size == 0
        ? chunks
        : chunks.concat(
            ChunkedBytes.splitIfHumongous(UnsafeByteOperations.unsafeWrap(buffer, 0, size)));
  }

  // Absent means zero or empty on the wire: such fields are left out.
  private static int varintFieldSize(long value) {
    return value == 0 ? 0 : 1 + CodedOutputStream.computeUInt64SizeNoTag(value);
  }

  private static int bytesFieldSize(int length) {
    return length == 0 ? 0 : 1 + CodedOutputStream.computeUInt32SizeNoTag(length) + length;
  }

  private void writeVarintField(int tag, long value) {
    if (value != 0) {
      buffer[size++] = (byte) tag;
      writeVarint(value);
    }
  }

  private void writeBytesField(int tag, byte[] from, int offset, int length) {
    if (length != 0) {
      buffer[size++] = (byte) tag;
      writeVarint(length);
      System.arraycopy(from, offset, buffer, size, length);
      size += length;
    }
  }

  private void writeVarint(long value) {
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      buffer[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    buffer[size++] = (byte) rest;
  }

  private void ensureCapacity(int bytes) {
    checkSizeLimit(bytes);
    if (size + bytes <= buffer.length) {
      return;
    }
    if (size >= ChunkedBytes.CHUNK_BYTES) {
      chunks = finish();
      buffer = new byte[Math.max(bytes, ChunkedBytes.CHUNK_BYTES)];
      size = 0;
    } else {
      buffer = Arrays.copyOf(buffer, Math.max(size + bytes, 2 * buffer.length));
    }
  }
}
