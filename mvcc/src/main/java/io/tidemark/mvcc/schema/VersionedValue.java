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
 * @param value empty if the value is {@linkplain #withoutValue() not loaded}
 * @param valueBytes the size of the stored value, even if {@code value} is not loaded
 * @param separated whether the value is stored in {@code values} (key-value separation), in which
 *     case the version's other rows hold its size instead
 */
public record VersionedValue(
    long modRevision,
    int sub,
    long createRevision,
    long version,
    long lease,
    ByteString value,
    int valueBytes,
    boolean separated,
    boolean tombstone) {
  /** Smaller values are never separated, because an extra row costs more than copying them. */
  public static final int MIN_SEPARATED_BYTES = 2 * 1024;

  /**
   * A separated value below this size also has a copy in its {@code latest} row. One lookup per key
   * would make a list of such values up to twice as expensive as a sequential scan.
   */
  public static final int LATEST_COPY_LIMIT_BYTES = 8 * 1024;

  /** Set in the sub-revision field of a {@code latest} or {@code history} row. */
  private static final int SEPARATED = Integer.MIN_VALUE;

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

  /** Returns a copy without the value, which must then be read from the store when needed. */
  public VersionedValue withoutValue() {
    return withValue(ByteString.EMPTY);
  }

  /**
   * Returns a copy with the value that was read from {@code values}.
   *
   * @throws StorageException if the row is missing or has another size
   */
  public VersionedValue withValueRow(byte @Nullable [] row) {
    if (row == null || row.length != valueBytes) {
      throw new StorageException(
          "the value of revision %d/%d is missing or damaged".formatted(modRevision, sub));
    }
    return withValue(UnsafeByteOperations.unsafeWrap(row));
  }

  private VersionedValue withValue(ByteString newValue) {
    return new VersionedValue(
        modRevision,
        sub,
        createRevision,
        version,
        lease,
        newValue,
        valueBytes,
        separated,
        tombstone);
  }

  /**
   * Returns the key of this version's row in {@code events} and, if it has one, in {@code values}.
   */
  public byte[] revisionKey() {
    return KeyCodec.eventKey(modRevision, sub);
  }

  public boolean isValueLoaded() {
    return value.size() == valueBytes;
  }

  public static VersionedValue newTombstone(long modRevision, int sub) {
    return new VersionedValue(modRevision, sub, 0, 0, 0, ByteString.EMPTY, 0, false, true);
  }

  /** Decodes a {@code latest} row. A separated value may not be loaded. */
  public static VersionedValue decodeLatestRow(byte[] row) {
    return decode(BigEndian.getLong(row, 0), row, Long.BYTES, LATEST_HEADER_BYTES);
  }

  /** Decodes a {@code history} row. A separated value is not loaded. */
  public static VersionedValue decodeHistoryRow(long main, byte[] row) {
    return decode(main, row, 0, HISTORY_HEADER_BYTES);
  }

  private static VersionedValue decode(long main, byte[] row, int subOffset, int headerBytes) {
    int sub = BigEndian.getInt(row, subOffset);
    boolean separated = (sub & SEPARATED) != 0;
    int valueOffset = headerBytes + (separated ? Integer.BYTES : 0);
    return new VersionedValue(
        main,
        sub & ~SEPARATED,
        BigEndian.getLong(row, subOffset + 4),
        BigEndian.getLong(row, subOffset + 12),
        BigEndian.getLong(row, subOffset + 20),
        UnsafeByteOperations.unsafeWrap(row, valueOffset, row.length - valueOffset),
        separated ? BigEndian.getInt(row, headerBytes) : row.length - valueOffset,
        separated,
        false);
  }

  /** Encodes this version as a {@code latest} row of {@link #latestRowBytes} bytes. */
  public void encodeLatestRow(byte[] into, int offset) {
    BigEndian.putLong(into, offset, modRevision);
    BigEndian.putInt(into, offset + 8, flaggedSub());
    BigEndian.putLong(into, offset + 12, createRevision);
    BigEndian.putLong(into, offset + 20, version);
    BigEndian.putLong(into, offset + 28, lease);
    int valueOffset = offset + LATEST_HEADER_BYTES;
    if (separated) {
      BigEndian.putInt(into, valueOffset, valueBytes);
      valueOffset += Integer.BYTES;
    }
    if (isValueInLatestRow()) {
      value.copyTo(into, valueOffset);
    }
  }

  /** Returns the sub-revision field of a {@code latest} or {@code history} row. */
  public int flaggedSub() {
    return separated ? sub | SEPARATED : sub;
  }

  private boolean isValueInLatestRow() {
    return !separated || valueBytes < LATEST_COPY_LIMIT_BYTES;
  }

  public static long supersededAt(byte[] historyRow) {
    return BigEndian.getLong(historyRow, HISTORY_SUPERSEDED_OFFSET);
  }

  public int latestRowBytes() {
    return LATEST_HEADER_BYTES
        + (separated ? Integer.BYTES : 0)
        + (isValueInLatestRow() ? valueBytes : 0);
  }

  /** Returns this version's share of the logical database size once it is superseded. */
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

    return toKeyValue(key, value);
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
