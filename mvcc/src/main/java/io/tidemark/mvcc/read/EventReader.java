package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.RevisionRow;

/**
 * Reads rows of {@code events} without copying their values, which may be large. Not thread-safe.
 */
public final class EventReader {
  /** Enough for the keys of most rows. */
  private static final int START_BYTES = 256;

  private final byte[] start = new byte[START_BYTES];

  /** Decodes the iterator's current row. */
  public RevisionRow withoutValue(RowIterator rows) {
    int rowBytes = rows.value(start);
    // The rest of the buffer still holds an earlier row, which must not be taken for this one.
    if (rowBytes < RevisionRow.valueOffset(start)) {
      throw new StorageException("a row of the events is truncated");
    }
    byte[] bytes = start;
    if (RevisionRow.valueOffset(start) > start.length) {
      bytes = new byte[RevisionRow.valueOffset(start)];
      rows.value(bytes);
    }
    return RevisionRow.decodeStart(rows.key(), bytes, rowBytes);
  }
}
