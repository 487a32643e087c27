package io.tidemark.mvcc.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;

/**
 * One version of a key, or the mark that it was deleted.
 *
 * @param version puts since the key was created, 0 for a deletion
 * @param value empty when it was {@linkplain #withoutValue() left} in the store
 * @param valueBytes its size, there or here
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
  /** Bytes before the value in {@code cur}: mod 8, sub 4, create 8, version 8, lease 8. */
  public static final int CUR_HEADER_BYTES = 36;

  /** Bytes before the value in {@code hist}: sub 4, create 8, version 8, lease 8, superseded 8. */
  public static final int HIST_HEADER_BYTES = 36;

  static final int HIST_SUPERSEDED_OFFSET = 28;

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

  /** The same without its value, which has to be read again if it's needed. */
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

  public static VersionedValue decodeCurRow(byte[] row) {
    return new VersionedValue(
        BigEndian.getLong(row, 0),
        BigEndian.getInt(row, 8),
        BigEndian.getLong(row, 12),
        BigEndian.getLong(row, 20),
        BigEndian.getLong(row, 28),
        UnsafeByteOperations.unsafeWrap(row, CUR_HEADER_BYTES, row.length - CUR_HEADER_BYTES),
        false);
  }

  /** Writes the {@link #curRowBytes} of its row in {@code cur}. */
  public void encodeCurRow(byte[] into, int offset) {
    BigEndian.putLong(into, offset, modRevision);
    BigEndian.putInt(into, offset + 8, sub);
    BigEndian.putLong(into, offset + 12, createRevision);
    BigEndian.putLong(into, offset + 20, version);
    BigEndian.putLong(into, offset + 28, lease);
    value.copyTo(into, offset + CUR_HEADER_BYTES);
  }

  public static VersionedValue decodeHistRow(long main, byte[] row) {
    return new VersionedValue(
        main,
        BigEndian.getInt(row, 0),
        BigEndian.getLong(row, 4),
        BigEndian.getLong(row, 12),
        BigEndian.getLong(row, 20),
        UnsafeByteOperations.unsafeWrap(row, HIST_HEADER_BYTES, row.length - HIST_HEADER_BYTES),
        false);
  }

  public static long supersededAt(byte[] histRow) {
    return BigEndian.getLong(histRow, HIST_SUPERSEDED_OFFSET);
  }

  public int curRowBytes() {
    return CUR_HEADER_BYTES + valueBytes;
  }

  public int histRowBytes(ByteString key) {
    return KeyCodec.histKeyBytes(key) + HIST_HEADER_BYTES + valueBytes;
  }

  /** As a client sees it: a deletion shows only the key and its revision. */
  public KeyValue toKeyValue(ByteString key) {
    if (!isValueLoaded()) {
      throw new IllegalStateException("the value was left in the store");
    }
    return toKeyValueUnchecked(key);
  }

  /** As above, but a value that was left in the store is missing. */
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
