package io.tidemark.mvcc.read;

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

  private final RowIterator iterator;
  private final long revision;
  private byte[] key = {};
  private byte[] row = {};

  SupersededVersionIterator(RowIterator iterator, long revision) {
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
    while (iterator.isValid()) {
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
      if (!iterator.isValid()) {
        return;
      }
      byte[] at = iterator.key();
      if (!KeyCodec.isSameUserKey(from, at) || KeyCodec.historyRevision(at) <= revision) {
        return;
      }
    }
    iterator.seek(KeyCodec.historyKeyWithRevision(from, revision));
  }

  /** Advances to the first row of the next key. */
  private void skipToNextKey(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      iterator.next();
      if (!iterator.isValid() || !KeyCodec.isSameUserKey(from, iterator.key())) {
        return;
      }
    }
    iterator.seek(KeyCodec.historyUpperBound(from));
  }

  @Override
  public void close() {
    iterator.close();
  }
}
