package io.tidemark.mvcc.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;

/**
 * One version of a key, or a tombstone.
 *
 * @param version the number of puts since the key was created; 0 for a tombstone
 * @param value empty if the value is {@linkplain #withoutValue() not loaded}
 * @param valueBytes the size of the stored value, even if {@code value} was dropped to save memory
 */
public record VersionedValue(
    long modRevision,
    int sub,
    long createRevision,
    long version,
    long lease,
    ByteString value,
    int valueBytes,
    boolean tombstone) {
  /**
   * The header of a {@code latest} row: mod revision (8 bytes), sub-revision (4), create revision
   * (8), version (8) and lease (8).
   */
  public static final int LATEST_HEADER_BYTES = 36;

  /**
   * The header of a {@code history} row: sub-revision (4 bytes), create revision (8), version (8),
   * lease (8) and superseding revision (8).
   */
  public static final int HISTORY_HEADER_BYTES = 36;

  static final int HISTORY_SUPERSEDED_OFFSET = 28;

  public VersionedValue(
      long modRevision,
      int sub,
      long createRevision,
      long version,
      long lease,
      ByteString value,
      boolean tombstone) {
    this(modRevision, sub, createRevision, version, lease, value, value.size(), tombstone);
  }

  /** Returns a copy without the value, which must then be read from the store when needed. */
  public VersionedValue withoutValue() {
    return new VersionedValue(
        modRevision, sub, createRevision, version, lease, ByteString.EMPTY, valueBytes, tombstone);
  }

  public boolean isValueLoaded() {
    return value.size() == valueBytes;
  }

  public static VersionedValue newTombstone(long modRevision, int sub) {
    return new VersionedValue(modRevision, sub, 0, 0, 0, ByteString.EMPTY, true);
  }

  public static VersionedValue decodeLatestRow(byte[] row) {
    return new VersionedValue(
        BigEndian.getLong(row, 0),
        BigEndian.getInt(row, 8),
        BigEndian.getLong(row, 12),
        BigEndian.getLong(row, 20),
        BigEndian.getLong(row, 28),
        UnsafeByteOperations.unsafeWrap(row, LATEST_HEADER_BYTES, row.length - LATEST_HEADER_BYTES),
        false);
  }

  /** Encodes this version as a {@code latest} row of {@link #latestRowBytes} bytes. */
  public void encodeLatestRow(byte[] into, int offset) {
    BigEndian.putLong(into, offset, modRevision);
    BigEndian.putInt(into, offset + 8, sub);
    BigEndian.putLong(into, offset + 12, createRevision);
    BigEndian.putLong(into, offset + 20, version);
    BigEndian.putLong(into, offset + 28, lease);
    value.copyTo(into, offset + LATEST_HEADER_BYTES);
  }

  public static VersionedValue decodeHistoryRow(long main, byte[] row) {
    return new VersionedValue(
        main,
        BigEndian.getInt(row, 0),
        BigEndian.getLong(row, 4),
        BigEndian.getLong(row, 12),
        BigEndian.getLong(row, 20),
        UnsafeByteOperations.unsafeWrap(
            row, HISTORY_HEADER_BYTES, row.length - HISTORY_HEADER_BYTES),
        false);
  }

  public static long supersededAt(byte[] historyRow) {
    return BigEndian.getLong(historyRow, HISTORY_SUPERSEDED_OFFSET);
  }

  public int latestRowBytes() {
    return LATEST_HEADER_BYTES + valueBytes;
  }

  public int historyRowBytes(ByteString key) {
    return KeyCodec.historyKeyBytes(key) + HISTORY_HEADER_BYTES + valueBytes;
  }

  /**
   * Converts this version to its API form; for a tombstone only the key and mod revision are set.
   *
   * @throws IllegalStateException if the value is not loaded
   */
  public KeyValue toKeyValue(ByteString key) {
    if (!isValueLoaded()) {
      throw new IllegalStateException("the value is not loaded");
    }
    return toKeyValueUnchecked(key);
  }

  /**
   * Converts this version like {@link #toKeyValue}, but leaves the value empty if it is not loaded.
   */
  public KeyValue toKeyValueUnchecked(ByteString key) {
    return KeyValue.newBuilder()
        .setKey(key)
        .setCreateRevision(createRevision)
        .setModRevision(modRevision)
        .setVersion(version)
        .setValue(value)
        .setLease(lease)
        .build();
  }
}
