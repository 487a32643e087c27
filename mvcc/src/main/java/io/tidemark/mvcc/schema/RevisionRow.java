package io.tidemark.mvcc.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;

/**
 * A row of {@code rev}: one thing that happened.
 *
 * @param prevRevision revision of the version that was visible one revision earlier; 0 for none
 * @param prevRowBytes size of that version's row in {@code hist}, so that compaction can account
 *     for it without reading it
 * @param supersedes whether this is the change that moved that version into {@code hist}: the first
 *     one of its key in its revision
 * @param bytes what the row counts for in the size of the store
 */
public record RevisionRow(
    VersionedValue version,
    ByteString key,
    long prevRevision,
    int prevRowBytes,
    boolean supersedes,
    int bytes) {
  /** Flags 1, create 8, version 8, lease 8, before 8, before bytes 4, key length 4. */
  public static final int HEADER_BYTES = 41;

  public static final int TOMBSTONE = 1;
  public static final int SUPERSEDES = 2;

  /** The key that a row is about, without decoding the rest. */
  public static ByteString key(byte[] row) {
    return UnsafeByteOperations.unsafeWrap(row, HEADER_BYTES, BigEndian.getInt(row, 37));
  }

  /** How the key that a row is about compares with another one. Allocates nothing. */
  public static int compareKey(byte[] row, byte[] other) {
    return Arrays.compareUnsigned(row, HEADER_BYTES, valueOffset(row), other, 0, other.length);
  }

  /** Where the value of a row begins: up to there it tells whose it is. */
  public static int valueOffset(byte[] row) {
    return HEADER_BYTES + BigEndian.getInt(row, 37);
  }

  /** As {@link #key(byte[])}, for who keeps it: that one holds on to the value behind it. */
  public static ByteString copyOfKey(byte[] row) {
    return ByteString.copyFrom(row, HEADER_BYTES, BigEndian.getInt(row, 37));
  }

  /** Whether a row is about a deletion, without decoding the rest. */
  public static boolean isTombstone(byte[] row) {
    return (row[0] & TOMBSTONE) != 0;
  }

  public static RevisionRow decode(byte[] key, byte[] row) {
    int flags = row[0];
    int valueOffset = valueOffset(row);
    VersionedValue version =
        new VersionedValue(
            KeyCodec.mainRevision(key),
            KeyCodec.subRevision(key),
            BigEndian.getLong(row, 1),
            BigEndian.getLong(row, 9),
            BigEndian.getLong(row, 17),
            UnsafeByteOperations.unsafeWrap(row, valueOffset, row.length - valueOffset),
            isTombstone(row));
    return new RevisionRow(
        version,
        key(row),
        BigEndian.getLong(row, 25),
        BigEndian.getInt(row, 33),
        (flags & SUPERSEDES) != 0,
        accountedBytes(valueOffset - HEADER_BYTES));
  }

  /** What a row counts for in the size of the store: all but its value. */
  public static int accountedBytes(int keyBytes) {
    return KeyCodec.REV_KEY_BYTES + HEADER_BYTES + keyBytes;
  }

  /** A put that began the key's life has nothing before it that a watcher may see. */
  public boolean hasPrevKv() {
    return prevRevision != 0
        && (version.tombstone() || version.createRevision() != version.modRevision());
  }
}
