package io.tidemark.mvcc.schema;

import io.tidemark.mvcc.model.StorageException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The progress of physical compaction, written with each of its batches.
 *
 * @param finishedRevision the compact revision of the last finished compaction
 * @param targetRevision the compact revision of the compaction in progress, or {@code
 *     finishedRevision} if there is none
 * @param nextMain the main revision of the next {@code events} row to scan
 * @param nextSub the sub-revision of that row
 * @param removedBytes the logical size of all changes that have been compacted
 */
public record CompactionState(
    long finishedRevision, long targetRevision, long nextMain, int nextSub, long removedBytes) {
  private static final byte[] KEY = "compaction".getBytes(StandardCharsets.US_ASCII);
  private static final int BYTES = 36;

  public static final CompactionState INITIAL = new CompactionState(0, 0, 0, 0, 0);

  public static byte[] key() {
    return KEY.clone();
  }

  public static CompactionState decode(byte @Nullable [] row) {
    if (row == null) {
      return INITIAL;
    }
    if (row.length != BYTES) {
      throw new StorageException(
          "invalid compaction state row: " + row.length + " bytes, expected " + BYTES);
    }
    return new CompactionState(
        BigEndian.getLong(row, 0),
        BigEndian.getLong(row, 8),
        BigEndian.getLong(row, 16),
        BigEndian.getInt(row, 24),
        BigEndian.getLong(row, 28));
  }

  public byte[] encode() {
    byte[] row = new byte[BYTES];
    BigEndian.putLong(row, 0, finishedRevision);
    BigEndian.putLong(row, 8, targetRevision);
    BigEndian.putLong(row, 16, nextMain);
    BigEndian.putInt(row, 24, nextSub);
    BigEndian.putLong(row, 28, removedBytes);
    return row;
  }

  public boolean isInProgress() {
    return targetRevision > finishedRevision;
  }

  /**
   * Returns the state at the start of a compaction to {@code newTarget}. It begins with the
   * previous target, whose tombstones were kept.
   */
  public CompactionState begin(long newTarget) {
    return new CompactionState(finishedRevision, newTarget, finishedRevision, 0, removedBytes);
  }
}
