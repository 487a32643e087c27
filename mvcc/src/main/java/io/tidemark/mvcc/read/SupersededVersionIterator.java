package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.VersionedValue;

/**
 * Iterates over the superseded versions in {@code history} that were visible at a revision, at most
 * one per key.
 *
 * <p>The rows of a key sort newest first. A hot key can have very many, so the iterator seeks after
 * stepping over a few irrelevant rows.
 */
final class SupersededVersionIterator implements AutoCloseable {
  private static final int STEPS_BEFORE_SEEK = 4;

  private final StoreReader reader;
  private final RowIterator iterator;
  private final long revision;
  private byte[] key = {};
  private byte[] row = {};

  SupersededVersionIterator(StoreReader reader, RowIterator iterator, long revision) {
    this.reader = reader;
    this.iterator = iterator;
    this.revision = revision;
  }

  /**
   * Advances to the next key with a version visible at the revision, or returns false at the end.
   */
  boolean next() {
    if (key.length > 0) {
      skipToNextKey(key);
    }
    while (hasRow()) {
      key = iterator.key();
      if (KeyCodec.historyRevision(key) > revision) {
        skipToRevision(key);
        continue;
      }
      row = iterator.value();
      if (VersionedValue.supersededAt(row) > revision) {
        return true;
      }
      skipToNextKey(key);
    }
    key = new byte[0];
    return false;
  }

  /**
   * Returns whether the iterator is on a row. If work is counted, it first passes the rows that
   * only some members have: those that await physical compaction, and those that were written ahead
   * of their entry. All members then take the same steps.
   */
  private boolean hasRow() {
    while (reader.meter().isStarted() && iterator.isValid()) {
      byte[] value = iterator.value();
      long supersededAt = VersionedValue.supersededAt(value);
      if (supersededAt > reader.state().revision()) {
        iterator.next();
      } else if (supersededAt <= reader.state().compactRevision()) {
        iterator.reportGap();
        iterator.seek(KeyCodec.historyUpperBound(iterator.key()));
      } else {
        reader
            .meter()
            .add(
                2,
                (long) iterator.key().length
                    + VersionedValue.decodeHistoryRow(0, value).valueBytes());
        return true;
      }
    }
    return iterator.isValid();
  }

  byte[] historyKey() {
    return key;
  }

  byte[] historyRow() {
    return row;
  }

  /**
   * Advances to this key's first row at or below the revision, or past the key if there is none.
   */
  private void skipToRevision(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      iterator.next();
      if (!hasRow()) {
        return;
      }
      byte[] at = iterator.key();
      if (!KeyCodec.isSameUserKey(from, at) || KeyCodec.historyRevision(at) <= revision) {
        return;
      }
    }
    reader.meter().add(WorkUnits.SEEK, 0);
    iterator.seek(KeyCodec.historyKeyWithRevision(from, revision));
  }

  /** Advances to the first row of the next key. */
  private void skipToNextKey(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      iterator.next();
      if (!hasRow() || !KeyCodec.isSameUserKey(from, iterator.key())) {
        return;
      }
    }
    reader.meter().add(WorkUnits.SEEK, 0);
    iterator.seek(KeyCodec.historyUpperBound(from));
  }

  @Override
  public void close() {
    iterator.close();
  }
}
