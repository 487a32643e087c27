package io.tidemark.mvcc.schema;

import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.model.StorageException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The store's metadata row, written atomically with every entry.
 *
 * @param revision the current revision; 1 for an empty store
 * @param compactRevision the oldest readable revision; -1 before the first compaction
 * @param writtenBytes the logical size of all changes that have been written
 */
public record StoreState(
    long term, long index, long revision, long compactRevision, long writtenBytes) {
  private static final byte[] KEY = "state".getBytes(StandardCharsets.US_ASCII);
  private static final int BYTES = 40;

  public static final StoreState INITIAL = new StoreState(0, -1, 1, -1, 0);

  public static byte[] key() {
    return KEY.clone();
  }

  public static StoreState decode(byte @Nullable [] row) {
    if (row == null) {
      return INITIAL;
    }
    if (row.length != BYTES) {
      throw new StorageException(
          "invalid store state row: " + row.length + " bytes, expected " + BYTES);
    }
    return new StoreState(
        BigEndian.getLong(row, 0),
        BigEndian.getLong(row, 8),
        BigEndian.getLong(row, 16),
        BigEndian.getLong(row, 24),
        BigEndian.getLong(row, 32));
  }

  public byte[] encode() {
    byte[] row = new byte[BYTES];
    BigEndian.putLong(row, 0, term);
    BigEndian.putLong(row, 8, index);
    BigEndian.putLong(row, 16, revision);
    BigEndian.putLong(row, 24, compactRevision);
    BigEndian.putLong(row, 32, writtenBytes);
    return row;
  }

  public LogPosition applied() {
    return new LogPosition(term, index);
  }
}
