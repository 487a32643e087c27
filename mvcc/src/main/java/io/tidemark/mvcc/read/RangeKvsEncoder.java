package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.mvcc.model.ChunkedBytes;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;

/**
 * Encodes a repeated {@code KeyValue} field directly from stored bytes, without intermediate
 * messages. A large result is built in chunks, so that it is never copied as a whole. Not
 * thread-safe.
 */
final class RangeKvsEncoder {
  private static final int KEY_TAG = 0x0A;
  private static final int CREATE_TAG = 0x10;
  private static final int MOD_TAG = 0x18;
  private static final int VERSION_TAG = 0x20;
  private static final int VALUE_TAG = 0x2A;
  private static final int LEASE_TAG = 0x30;

  private final int tag;
  private final boolean withValues;
  private ByteString chunks = ByteString.EMPTY;
  private byte[] buffer = {};
  private int size;

  RangeKvsEncoder(int fieldNumber, boolean withValues) {
    this.tag = fieldNumber << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    this.withValues = withValues;
  }

  /** Returns the bytes that {@link #append} would add, without reading the value. */
  int sizeOf(KeyValueCursor entry) {
    return bytesFieldSize(messageSize(entry));
  }

  private int messageSize(KeyValueCursor entry) {
    VersionedValue version = entry.version;
    return bytesFieldSize(entry.key.length)
        + varintFieldSize(version.createRevision())
        + varintFieldSize(version.modRevision())
        + varintFieldSize(version.version())
        + bytesFieldSize(withValues ? version.valueBytes() : 0)
        + varintFieldSize(version.lease());
  }

  void append(KeyValueCursor entry) {
    VersionedValue version = entry.version;
    int length = messageSize(entry);
    int valueBytes = withValues ? version.valueBytes() : 0;
    boolean sharesValue = valueBytes >= ChunkedBytes.CHUNK_BYTES;
    ensureCapacity(bytesFieldSize(length) - (sharesValue ? valueBytes : 0));
    writeVarintField(tag, length);
    writeVarintField(KEY_TAG, entry.key.length);
    System.arraycopy(entry.key, 0, buffer, size, entry.key.length);
    size += entry.key.length;
    writeVarintField(CREATE_TAG, version.createRevision());
    writeVarintField(MOD_TAG, version.modRevision());
    writeVarintField(VERSION_TAG, version.version());
    writeVarintField(VALUE_TAG, valueBytes);
    if (sharesValue) {
      chunks = finish().concat(ChunkedBytes.splitIfHumongous(entry.withValue().value()));
      buffer = new byte[varintFieldSize(version.lease())];
      size = 0;
    } else if (valueBytes > 0) {
      entry.copyValue(buffer, size);
      size += valueBytes;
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

  private void writeVarintField(int fieldTag, long value) {
    if (value != 0) {
      buffer[size++] = (byte) fieldTag;
      writeVarint(value);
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
    if (size + bytes <= buffer.length) {
      return;
    }
    if (size >= ChunkedBytes.CHUNK_BYTES / 2) {
      chunks = finish();
      buffer = new byte[Math.max(bytes, ChunkedBytes.CHUNK_BYTES)];
      size = 0;
    } else {
      buffer = Arrays.copyOf(buffer, Math.max(size + bytes, 2 * buffer.length));
    }
  }
}
