package io.tidemark.mvcc.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A row of {@code events}: one put or tombstone.
 *
 * @param previous the version that was visible at the previous revision, if any
 * @param supersedes whether this change moved that version to {@code history}, which the first
 *     change of a key in a revision does
 * @param replaced the put of the same revision that this change replaced, if any
 */
public record RevisionRow(
    VersionedValue version,
    ByteString key,
    @Nullable Ref previous,
    boolean supersedes,
    @Nullable Ref replaced) {
  /**
   * The header holds flags (1 byte), create revision (8), version (8), lease (8), the previous
   * version's revision (8), sub-revision (4) and value size (4), and the key's length (4).
   */
  private static final int HEADER_BYTES = 45;

  private static final int TOMBSTONE = 1;
  private static final int SUPERSEDES = 2;

  /**
   * The key is followed by the sub-revision (4 bytes) and the value size (4) of the replaced put.
   */
  private static final int REPLACES = 4;

  /** What a change counts in the logical size of the store, besides its key and its value. */
  private static final int OVERHEAD_BYTES = 48;

  /** Refers to the row of another change of the same key. */
  public record Ref(long main, int sub, int valueBytes) {
    public static @Nullable Ref to(@Nullable VersionedValue version) {
      return version == null
          ? null
          : new Ref(version.modRevision(), version.sub(), version.valueBytes());
    }
  }

  /** Returns a change's share of the logical size of the store, until it is compacted. */
  public static int accountedBytes(ByteString key, int valueBytes) {
    return OVERHEAD_BYTES + 2 * key.size() + valueBytes;
  }

  /** Returns the user key of an encoded row, backed by {@code row}. */
  public static ByteString key(byte[] row) {
    return UnsafeByteOperations.unsafeWrap(row, HEADER_BYTES, keyEnd(row) - HEADER_BYTES);
  }

  /** Compares the user key of an encoded row with {@code other}, without allocating. */
  public static int compareKey(byte[] row, byte[] other) {
    return Arrays.compareUnsigned(row, HEADER_BYTES, keyEnd(row), other, 0, other.length);
  }

  private static int keyEnd(byte[] row) {
    return HEADER_BYTES + BigEndian.getInt(row, HEADER_BYTES - Integer.BYTES);
  }

  /** Returns the offset of the value, given at least the header of a row. */
  public static int valueOffset(byte[] row) {
    return keyEnd(row) + ((row[0] & REPLACES) == 0 ? 0 : 2 * Integer.BYTES);
  }

  /** Returns the value of an encoded row, backed by {@code row}. */
  public static ByteString value(byte[] row) {
    return UnsafeByteOperations.unsafeWrap(row, valueOffset(row), row.length - valueOffset(row));
  }

  /** Returns whether an encoded row is a tombstone. */
  public static boolean isTombstone(byte[] row) {
    return (row[0] & TOMBSTONE) != 0;
  }

  public static RevisionRow decode(byte[] rowKey, byte[] row) {
    return decode(rowKey, row, row.length, key(row), value(row));
  }

  /**
   * Decodes a row without its value.
   *
   * @param start the row up to its {@link #valueOffset}; the result does not refer to it
   */
  public static RevisionRow decodeStart(byte[] rowKey, byte[] start, int rowBytes) {
    ByteString key = ByteString.copyFrom(start, HEADER_BYTES, keyEnd(start) - HEADER_BYTES);
    return decode(rowKey, start, rowBytes, key, ByteString.EMPTY);
  }

  private static RevisionRow decode(
      byte[] rowKey, byte[] row, int rowBytes, ByteString key, ByteString value) {
    long main = KeyCodec.mainRevision(rowKey);
    long previous = BigEndian.getLong(row, 25);
    int keyEnd = keyEnd(row);
    return new RevisionRow(
        new VersionedValue(
            main,
            KeyCodec.subRevision(rowKey),
            BigEndian.getLong(row, 1),
            BigEndian.getLong(row, 9),
            BigEndian.getLong(row, 17),
            value,
            rowBytes - valueOffset(row),
            false,
            isTombstone(row)),
        key,
        previous == 0
            ? null
            : new Ref(previous, BigEndian.getInt(row, 33), BigEndian.getInt(row, 37)),
        (row[0] & SUPERSEDES) != 0,
        (row[0] & REPLACES) == 0
            ? null
            : new Ref(main, BigEndian.getInt(row, keyEnd), BigEndian.getInt(row, keyEnd + 4)));
  }

  /** Encodes the row up to its value. */
  public byte[] encodeStart() {
    int keyEnd = HEADER_BYTES + key.size();
    byte[] row = new byte[keyEnd + (replaced == null ? 0 : 2 * Integer.BYTES)];
    row[0] =
        (byte)
            ((version.tombstone() ? TOMBSTONE : 0)
                | (supersedes ? SUPERSEDES : 0)
                | (replaced == null ? 0 : REPLACES));
    BigEndian.putLong(row, 1, version.createRevision());
    BigEndian.putLong(row, 9, version.version());
    BigEndian.putLong(row, 17, version.lease());
    if (previous != null) {
      BigEndian.putLong(row, 25, previous.main);
      BigEndian.putInt(row, 33, previous.sub);
      BigEndian.putInt(row, 37, previous.valueBytes);
    }
    BigEndian.putInt(row, 41, key.size());
    key.copyTo(row, HEADER_BYTES);
    if (replaced != null) {
      BigEndian.putInt(row, keyEnd, replaced.sub);
      BigEndian.putInt(row, keyEnd + 4, replaced.valueBytes);
    }
    return row;
  }

  /** Returns the event's {@code prev_kv}. A put that creates the key has none. */
  public @Nullable Ref prevKv() {
    return version.createRevision() == version.modRevision() ? null : previous;
  }
}
