package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.VersionedValue;

/**
 * Iterates in ascending order over the keys visible at one revision. The current key-value is
 * exposed through fields, so that a range query allocates no message per key. The arrays remain
 * valid after {@link #next()}. Not thread-safe.
 */
public abstract class KeyValueCursor implements AutoCloseable {
  public byte[] key = {};
  long modRevision;
  int sub;
  long createRevision;
  long version;
  long lease;
  byte[] buffer = {};
  int valueOffset;
  int valueLength;

  /** Advances to the next visible key, or returns false at the end. */
  public abstract boolean next();

  @Override
  public abstract void close();

  final KeyValue toKeyValue() {
    return KeyValue.newBuilder()
        .setKey(UnsafeByteOperations.unsafeWrap(key))
        .setCreateRevision(createRevision)
        .setModRevision(modRevision)
        .setVersion(version)
        .setValue(UnsafeByteOperations.unsafeWrap(buffer, valueOffset, valueLength))
        .setLease(lease)
        .build();
  }

  public final VersionedValue toVersion() {
    ByteString value = UnsafeByteOperations.unsafeWrap(buffer, valueOffset, valueLength);
    return new VersionedValue(modRevision, sub, createRevision, version, lease, value, false);
  }

  final void setFromLatestRow(byte[] latestKey, byte[] row) {
    key = latestKey;
    modRevision = BigEndian.getLong(row, 0);
    sub = BigEndian.getInt(row, 8);
    createRevision = BigEndian.getLong(row, 12);
    version = BigEndian.getLong(row, 20);
    lease = BigEndian.getLong(row, 28);
    buffer = row;
    valueOffset = VersionedValue.LATEST_HEADER_BYTES;
    valueLength = row.length - VersionedValue.LATEST_HEADER_BYTES;
  }

  final void setFromHistoryRow(byte[] userKey, long main, byte[] row) {
    key = userKey;
    modRevision = main;
    sub = BigEndian.getInt(row, 0);
    createRevision = BigEndian.getLong(row, 4);
    version = BigEndian.getLong(row, 12);
    lease = BigEndian.getLong(row, 20);
    buffer = row;
    valueOffset = VersionedValue.HISTORY_HEADER_BYTES;
    valueLength = row.length - VersionedValue.HISTORY_HEADER_BYTES;
  }

  public final void set(ByteString newKey, VersionedValue source) {
    key = newKey.toByteArray();
    modRevision = source.modRevision();
    sub = source.sub();
    createRevision = source.createRevision();
    version = source.version();
    lease = source.lease();
    buffer = source.value().toByteArray();
    valueOffset = 0;
    valueLength = buffer.length;
  }

  public final void copyFrom(KeyValueCursor other) {
    key = other.key;
    modRevision = other.modRevision;
    sub = other.sub;
    createRevision = other.createRevision;
    version = other.version;
    lease = other.lease;
    buffer = other.buffer;
    valueOffset = other.valueOffset;
    valueLength = other.valueLength;
  }
}
