package io.tidemark.mvcc.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * One version of a key, or a tombstone.
 *
 * @param version the number of puts since the key was created; 0 for a tombstone
 * @param value empty if the value is {@linkplain #isValueLoaded not loaded}
 * @param valueBytes the size of the stored value, even if {@code value} is not loaded
 * @param latest whether it was read as the latest version of its key
 */
public record VersionedValue(
    long modRevision,
    int sub,
    long createRevision,
    long version,
    long lease,
    ByteString value,
    int valueBytes,
    boolean latest,
    boolean tombstone) {
  /** A value up to this size is in its version's row, because another row would cost more. */
  public static final int MAX_INLINE_BYTES = 512;

  /** A larger value fills a block, so its lookup costs little more than a step of a scan. */
  public static final int MAX_COPIED_BYTES = 4 * 1024 - 1;

  /**
   * The header of a version's row: mod revision (8 bytes), sub-revision (4), create revision (8),
   * version (8), lease (8) and the size of the value (4).
   */
  public static final int HEADER_BYTES = 40;

  /** Returns whether the row in {@code keys} has a copy of the value. */
  public boolean isInline() {
    return valueBytes <= MAX_INLINE_BYTES;
  }

  /**
   * Returns whether {@code values} has a copy of the value while this version is the latest. A list
   * reads those in key order, which is much faster than a lookup in {@code events} for each key.
   */
  public boolean isCopied() {
    return !isInline() && valueBytes <= MAX_COPIED_BYTES;
  }

  public boolean isValueLoaded() {
    return value.size() == valueBytes;
  }

  /** Returns a copy without the value, which must then be read from the store when needed. */
  public VersionedValue withoutValue() {
    return copy(ByteString.EMPTY);
  }

  /**
   * Returns a copy with the value that was read from the store.
   *
   * @throws StorageException if the value is missing or has another size
   */
  public VersionedValue withValue(@Nullable ByteString stored) {
    if (stored == null || stored.size() != valueBytes) {
      throw new StorageException(
          "the value of revision %d/%d is missing or damaged".formatted(modRevision, sub));
    }
    return copy(stored);
  }

  private VersionedValue copy(ByteString newValue) {
    return new VersionedValue(
        modRevision, sub, createRevision, version, lease, newValue, valueBytes, latest, tombstone);
  }

  /** Returns the key of this version's row in {@code events}. */
  public byte[] revisionKey() {
    return KeyCodec.eventKey(modRevision, sub);
  }

  public static VersionedValue newTombstone(long modRevision, int sub) {
    return new VersionedValue(modRevision, sub, 0, 0, 0, ByteString.EMPTY, 0, false, true);
  }

  public static VersionedValue decodeLatestRow(byte[] row) {
    return decode(row, 0, true);
  }

  /** Decodes a row of {@code history}, which starts with the superseding revision. */
  public static VersionedValue decodeHistoryRow(byte[] row) {
    return decode(row, Long.BYTES, false);
  }

  public static long supersededAt(byte[] historyRow) {
    return BigEndian.getLong(historyRow, 0);
  }

  private static VersionedValue decode(byte[] row, int offset, boolean latest) {
    int valueOffset = offset + HEADER_BYTES;
    return new VersionedValue(
        BigEndian.getLong(row, offset),
        BigEndian.getInt(row, offset + 8),
        BigEndian.getLong(row, offset + 12),
        BigEndian.getLong(row, offset + 20),
        BigEndian.getLong(row, offset + 28),
        row.length == valueOffset
            ? ByteString.EMPTY
            : UnsafeByteOperations.unsafeWrap(row, valueOffset, row.length - valueOffset),
        BigEndian.getInt(row, offset + 36),
        latest,
        false);
  }

  /** Encodes a row of {@code keys}, with a small value. */
  public byte[] encodeLatestRow() {
    byte[] row = new byte[rowBytes(isInline())];
    encode(row, 0, isInline());
    return row;
  }

  /** Encodes a row of {@code history}, which leaves the value to {@code events}. */
  public byte[] encodeHistoryRow(long supersededAt) {
    byte[] row = new byte[Long.BYTES + HEADER_BYTES];
    BigEndian.putLong(row, 0, supersededAt);
    encode(row, Long.BYTES, false);
    return row;
  }

  /** Writes {@link #rowBytes} bytes. */
  public void encode(byte[] into, int offset, boolean withValue) {
    BigEndian.putLong(into, offset, modRevision);
    BigEndian.putInt(into, offset + 8, sub);
    BigEndian.putLong(into, offset + 12, createRevision);
    BigEndian.putLong(into, offset + 20, version);
    BigEndian.putLong(into, offset + 28, lease);
    BigEndian.putInt(into, offset + 36, valueBytes);
    if (withValue) {
      loadedValue().copyTo(into, offset + HEADER_BYTES);
    }
  }

  public int rowBytes(boolean withValue) {
    return HEADER_BYTES + (withValue ? valueBytes : 0);
  }

  private ByteString loadedValue() {
    if (!isValueLoaded()) {
      throw new IllegalStateException("the value is not loaded");
    }
    return value;
  }

  /**
   * Converts this version to its API form; for a tombstone only the key and mod revision are set.
   *
   * @throws IllegalStateException if the value is not loaded
   */
  public KeyValue toKeyValue(ByteString key) {
    return toKeyValue(key, loadedValue());
  }

  private KeyValue toKeyValue(ByteString key, ByteString shownValue) {
    return KeyValue.newBuilder()
        .setKey(key)
        .setCreateRevision(createRevision)
        .setModRevision(modRevision)
        .setVersion(version)
        .setValue(shownValue)
        .setLease(lease)
        .build();
  }

  /** Converts this version to its API form with an empty value. */
  public KeyValue toKeyOnly(ByteString key) {
    return toKeyValue(key, ByteString.EMPTY);
  }
}
