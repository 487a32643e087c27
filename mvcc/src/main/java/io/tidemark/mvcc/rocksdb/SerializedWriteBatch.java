package io.tidemark.mvcc.rocksdb;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;

/**
 * A write batch built in RocksDB's serialized format (that of its WAL records), so that an entry
 * needs one JNI call instead of one per row.
 *
 * <p>The header is a sequence number (8 bytes, zero) and a record count (4 bytes), both
 * little-endian. Each record is a tag, the column family ID as a varint, the length-prefixed key
 * and, for a put, the length-prefixed value.
 */
public final class SerializedWriteBatch {
  private static final int HEADER_BYTES = 12;
  private static final int MAX_RETAINED_BYTES = 2 * 1024 * 1024;

  /**
   * Leaves room for the small rows after a large value, which would otherwise double the buffer.
   */
  private static final int SLACK_DIVISOR = 16;

  static final byte DELETE = 0x4;
  static final byte PUT = 0x5;
  static final byte SINGLE_DELETE = 0x8;
  static final byte DELETE_RANGE = 0xE;

  private byte[] buffer;
  private int size = HEADER_BYTES;
  private int count;

  public SerializedWriteBatch(int capacity) {
    buffer = new byte[HEADER_BYTES + capacity];
  }

  /** Empties the batch for reuse. The buffer is kept unless it exceeds 2 MiB. */
  public void clear() {
    if (buffer.length > MAX_RETAINED_BYTES) {
      buffer = new byte[HEADER_BYTES];
    }
    size = HEADER_BYTES;
    count = 0;
  }

  public void put(int columnFamilyId, byte[] key, byte[] value) {
    beginPut(columnFamilyId, key, value.length);
    append(value);
  }

  /** Starts a put. The caller must then append exactly {@code valueBytes} bytes of value. */
  public void beginPut(int columnFamilyId, byte[] key, int valueBytes) {
    beginRecord(PUT, columnFamilyId);
    appendLengthPrefixed(key);
    appendVarint(valueBytes);
  }

  public void beginPut(int columnFamilyId, ByteString key, int valueBytes) {
    beginRecord(PUT, columnFamilyId);
    appendLengthPrefixed(key);
    appendVarint(valueBytes);
  }

  public void delete(int columnFamilyId, byte[] key) {
    beginRecord(DELETE, columnFamilyId);
    appendLengthPrefixed(key);
  }

  public void delete(int columnFamilyId, ByteString key) {
    beginRecord(DELETE, columnFamilyId);
    appendLengthPrefixed(key);
  }

  /**
   * Adds a RocksDB SingleDelete. Valid only for a row that is written once and deleted once, and
   * never with a plain delete.
   */
  public void singleDelete(int columnFamilyId, byte[] key) {
    beginRecord(SINGLE_DELETE, columnFamilyId);
    appendLengthPrefixed(key);
  }

  /** Adds a range deletion of {@code [from, end)}. */
  public void deleteRange(int columnFamilyId, byte[] from, byte[] end) {
    beginRecord(DELETE_RANGE, columnFamilyId);
    appendLengthPrefixed(from);
    appendLengthPrefixed(end);
  }

  public void append(byte value) {
    ensureCapacity(1);
    buffer[size++] = value;
  }

  public void append(int value) {
    ensureCapacity(Integer.BYTES);
    BigEndian.putInt(buffer, size, value);
    size += Integer.BYTES;
  }

  public void append(long value) {
    ensureCapacity(Long.BYTES);
    BigEndian.putLong(buffer, size, value);
    size += Long.BYTES;
  }

  public void append(byte[] bytes) {
    ensureCapacity(bytes.length);
    System.arraycopy(bytes, 0, buffer, size, bytes.length);
    size += bytes.length;
  }

  public void append(ByteString bytes) {
    ensureCapacity(bytes.size());
    bytes.copyTo(buffer, size);
    size += bytes.size();
  }

  public void appendLatestRow(VersionedValue version) {
    ensureCapacity(version.latestRowBytes());
    version.encodeLatestRow(buffer, size);
    size += version.latestRowBytes();
  }

  public boolean isEmpty() {
    return count == 0;
  }

  public int size() {
    return size;
  }

  /** Returns a stream over the records, which is valid until the batch is next modified. */
  CodedInputStream records() {
    return CodedInputStream.newInstance(buffer, HEADER_BYTES, size - HEADER_BYTES);
  }

  public byte[] toBytes() {
    BigEndian.putInt(buffer, Long.BYTES, Integer.reverseBytes(count));
    return Arrays.copyOf(buffer, size);
  }

  private void beginRecord(byte tag, int columnFamilyId) {
    count++;
    append(tag);
    appendVarint(columnFamilyId);
  }

  private void appendLengthPrefixed(byte[] bytes) {
    appendVarint(bytes.length);
    append(bytes);
  }

  private void appendLengthPrefixed(ByteString bytes) {
    appendVarint(bytes.size());
    append(bytes);
  }

  private void appendVarint(int value) {
    ensureCapacity(5);
    int remaining = value;
    while ((remaining & ~0x7f) != 0) {
      buffer[size++] = (byte) (remaining | 0x80);
      remaining >>>= 7;
    }
    buffer[size++] = (byte) remaining;
  }

  private void ensureCapacity(int bytes) {
    int needed = Math.addExact(size, bytes);
    if (needed > buffer.length) {
      int doubled = buffer.length < Integer.MAX_VALUE / 2 ? buffer.length * 2 : needed;
      buffer = Arrays.copyOf(buffer, Math.max(needed + needed / SLACK_DIVISOR, doubled));
    }
  }
}
