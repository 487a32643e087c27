package io.tidemark.mvcc.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;

/**
 * A decoded {@code events} row: one put or tombstone.
 *
 * @param prevRevision the mod revision of the version visible at the previous revision, or 0 if
 *     there is none
 * @param prevRowBytes the size of that version's {@code history} row and value, so that compaction
 *     can account for the row without reading it
 * @param prevValueSub the sub-revision of that version if this change supersedes it and its value
 *     is separated, and otherwise -1
 * @param supersedes whether this change moved that version to {@code history}, which the first
 *     change of a key in a revision does
 * @param bytes the row's contribution to the logical database size
 */
public record RevisionRow(
    VersionedValue version,
    ByteString key,
    long prevRevision,
    int prevRowBytes,
    int prevValueSub,
    boolean supersedes,
    int bytes) {
  /**
   * The header holds flags (1 byte), create revision (8), version (8), lease (8), previous revision
   * (8), previous row size (4) and key length (4).
   */
  public static final int HEADER_BYTES = 41;

  public static final int TOMBSTONE = 1;
  public static final int SUPERSEDES = 2;

  /** The row ends with the size of the value (4 bytes) instead of the value. */
  public static final int SEPARATED = 4;

  /** The key is followed by {@link #prevValueSub} (4 bytes). */
  public static final int SUPERSEDES_SEPARATED = 8;

  /** Returns the user key of an encoded row, backed by {@code row}. */
  public static ByteString key(byte[] row) {
    return UnsafeByteOperations.unsafeWrap(row, HEADER_BYTES, BigEndian.getInt(row, 37));
  }

  /** Compares the user key of an encoded row with {@code other}, without allocating. */
  public static int compareKey(byte[] row, byte[] other) {
    return Arrays.compareUnsigned(row, HEADER_BYTES, keyEnd(row), other, 0, other.length);
  }

  /** Returns the offset at which the user key ends. */
  public static int keyEnd(byte[] row) {
    return HEADER_BYTES + BigEndian.getInt(row, 37);
  }

  /**
   * Returns a copy of the user key. Unlike {@link #key(byte[])}, it does not pin the row's value in
   * memory.
   */
  public static ByteString copyOfKey(byte[] row) {
    return ByteString.copyFrom(row, HEADER_BYTES, BigEndian.getInt(row, 37));
  }

  /** Returns whether an encoded row is a tombstone. */
  public static boolean isTombstone(byte[] row) {
    return (row[0] & TOMBSTONE) != 0;
  }

  /** Decodes a row. A separated value is not loaded. */
  public static RevisionRow decode(byte[] key, byte[] row) {
    int flags = row[0];
    int keyEnd = keyEnd(row);
    boolean hasPrevValueSub = (flags & SUPERSEDES_SEPARATED) != 0;
    boolean separated = (flags & SEPARATED) != 0;
    int valueOffset = keyEnd + (hasPrevValueSub ? Integer.BYTES : 0);
    VersionedValue version =
        new VersionedValue(
            KeyCodec.mainRevision(key),
            KeyCodec.subRevision(key),
            BigEndian.getLong(row, 1),
            BigEndian.getLong(row, 9),
            BigEndian.getLong(row, 17),
            separated
                ? ByteString.EMPTY
                : UnsafeByteOperations.unsafeWrap(row, valueOffset, row.length - valueOffset),
            separated ? BigEndian.getInt(row, valueOffset) : row.length - valueOffset,
            separated,
            isTombstone(row));
    return new RevisionRow(
        version,
        key(row),
        BigEndian.getLong(row, 25),
        BigEndian.getInt(row, 33),
        hasPrevValueSub ? BigEndian.getInt(row, keyEnd) : -1,
        (flags & SUPERSEDES) != 0,
        accountedBytes(keyEnd - HEADER_BYTES));
  }

  /** Returns a row's contribution to the logical database size, which excludes its value. */
  public static int accountedBytes(int keyBytes) {
    return KeyCodec.EVENT_KEY_BYTES + HEADER_BYTES + keyBytes;
  }

  /** Returns whether the event has a {@code prev_kv}. A put that creates the key has none. */
  public boolean hasPrevKv() {
    return prevRevision != 0
        && (version.tombstone() || version.createRevision() != version.modRevision());
  }
}
