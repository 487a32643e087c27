package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.ChunkedBytes;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;

/**
 * Encodes the {@code kvs} field of a {@code RangeResponse} directly from stored bytes, without
 * intermediate messages. A large result is built in chunks, so that it is never copied as a whole.
 * Not thread-safe.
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
   * Creates an encoder whose {@link #append} throws if the result would exceed {@code maxBytes}.
   */
  RangeKvsEncoder(long maxBytes) {
    this.maxBytes = Math.min(maxBytes, MAX_PROTOBUF_BYTES);
  }

  /**
   * Checks that {@code bytes} more would fit, for callers that buffer key-values before appending
   * them.
   *
   * @throws ResponseTooLargeException if they would exceed the limit
   */
  void checkSizeLimit(long bytes) {
    if (chunks.size() + (long) size + bytes > maxBytes) {
      throw new ResponseTooLargeException(maxBytes);
    }
  }

  void append(KeyValueCursor entry, boolean withValue) {
    VersionedValue version = entry.version;
    int valueLength = withValue ? version.valueBytes() : 0;
    int length =
        bytesFieldSize(entry.key.length)
            + varintFieldSize(version.createRevision())
            + varintFieldSize(version.modRevision())
            + varintFieldSize(version.version())
            + bytesFieldSize(valueLength)
            + varintFieldSize(version.lease());
    ensureCapacity(Math.addExact(length, MAX_OVERHEAD_BYTES));
    buffer[size++] = KVS_TAG;
    writeVarint(length);
    writeBytesField(KEY_TAG, UnsafeByteOperations.unsafeWrap(entry.key));
    writeVarintField(CREATE_TAG, version.createRevision());
    writeVarintField(MOD_TAG, version.modRevision());
    writeVarintField(VERSION_TAG, version.version());
    if (withValue) {
      writeBytesField(VALUE_TAG, entry.toVersion().value());
    }
    writeVarintField(LEASE_TAG, version.lease());
  }

  /** Returns the encoded bytes. Nothing may be appended afterwards. */
  ByteString finish() {
    return size == 0
        ? chunks
        : chunks.concat(
            ChunkedBytes.splitIfHumongous(UnsafeByteOperations.unsafeWrap(buffer, 0, size)));
  }

  // Zero and empty fields are omitted, as in proto3.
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

  private void writeBytesField(int tag, ByteString bytes) {
    if (!bytes.isEmpty()) {
      buffer[size++] = (byte) tag;
      writeVarint(bytes.size());
      bytes.copyTo(buffer, size);
      size += bytes.size();
    }
  }

  private void writeVarint(long value) {
    long remaining = value;
    while ((remaining & ~0x7fL) != 0) {
      buffer[size++] = (byte) (remaining | 0x80);
      remaining >>>= 7;
    }
    buffer[size++] = (byte) remaining;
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
