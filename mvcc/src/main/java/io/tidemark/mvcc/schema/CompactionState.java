package io.tidemark.mvcc.schema;

import io.tidemark.mvcc.model.StorageException;
import java.nio.charset.StandardCharsets;

/**
 * How far physical compaction has come, written with every slice of it.
 *
 * @param finishedRevision compact revision up to which everything superfluous is removed
 * @param targetRevision compact revision of the round that is under way; equal to {@code
 *     finishedRevision} if none is
 * @param nextMain main revision of the first row of {@code rev} that the round hasn't looked at
 * @param nextSub its sub-revision
 * @param removedBytes size of all rows ever removed
 * @param pendingDeleteBytes size of the rows of {@code rev} that the end of the round will remove
 * @param targetRevisionBytes size of the rows of {@code rev} at the target, which the next round
 *     removes
 */
public record CompactionState(
    long finishedRevision,
    long targetRevision,
    long nextMain,
    int nextSub,
    long removedBytes,
    long pendingDeleteBytes,
    long targetRevisionBytes) {
  private static final byte[] KEY = "sweep".getBytes(StandardCharsets.US_ASCII);
  private static final int BYTES = 52;

  public static final CompactionState INITIAL = new CompactionState(0, 0, 0, 0, 0, 0, 0);

  public static byte[] key() {
    return KEY.clone();
  }

  public static CompactionState decode(byte[] row) {
    if (row.length != BYTES) {
      throw new StorageException("the sweep row has " + row.length + " bytes, not " + BYTES);
    }
    return new CompactionState(
        BigEndian.getLong(row, 0),
        BigEndian.getLong(row, 8),
        BigEndian.getLong(row, 16),
        BigEndian.getInt(row, 24),
        BigEndian.getLong(row, 28),
        BigEndian.getLong(row, 36),
        BigEndian.getLong(row, 44));
  }

  public byte[] encode() {
    byte[] row = new byte[BYTES];
    BigEndian.putLong(row, 0, finishedRevision);
    BigEndian.putLong(row, 8, targetRevision);
    BigEndian.putLong(row, 16, nextMain);
    BigEndian.putInt(row, 24, nextSub);
    BigEndian.putLong(row, 28, removedBytes);
    BigEndian.putLong(row, 36, pendingDeleteBytes);
    BigEndian.putLong(row, 44, targetRevisionBytes);
    return row;
  }

  /** Of a store that never had rows of {@code rev} below its compact revision. */
  public static CompactionState forBulkLoad(long compactRevision) {
    long finishedRevision = compactRevision - 1;
    return new CompactionState(finishedRevision, finishedRevision, compactRevision, 0, 0, 0, 0);
  }

  public boolean isInProgress() {
    return targetRevision > finishedRevision;
  }

  /** Begins a round; the rows that the last one kept at its target are doomed now. */
  public CompactionState begin(long newTarget) {
    return new CompactionState(
        finishedRevision, newTarget, finishedRevision + 1, 0, removedBytes, targetRevisionBytes, 0);
  }

  public CompactionState finish() {
    return new CompactionState(
        targetRevision,
        targetRevision,
        targetRevision + 1,
        0,
        removedBytes + pendingDeleteBytes,
        0,
        targetRevisionBytes);
  }
}
