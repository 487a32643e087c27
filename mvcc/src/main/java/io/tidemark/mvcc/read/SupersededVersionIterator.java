package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.VersionedValue;

/**
 * Finds in {@code hist}, key by key, the superseded version that was visible at a revision.
 *
 * <p>A key's rows stand newest first. A hot key may have very many, so after a few steps over rows
 * that don't matter this seeks.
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

  /** Moves to the next key that has such a version. */
  boolean next() {
    if (key.length > 0) {
      skipToNextKey(key);
    }
    while (iterator.isValid()) {
      key = iterator.key();
      if (KeyCodec.histRevision(key) > revision) {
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

  byte[] histKey() {
    return key;
  }

  byte[] histRow() {
    return row;
  }

  /** Moves on to the first row of this key at or below the revision, or off the key. */
  private void skipToRevision(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      iterator.next();
      if (!iterator.isValid()) {
        return;
      }
      byte[] at = iterator.key();
      if (!KeyCodec.isSameUserKey(from, at) || KeyCodec.histRevision(at) <= revision) {
        return;
      }
    }
    iterator.seek(KeyCodec.histKeyWithRevision(from, revision));
  }

  /** Moves to the next key's first row. */
  private void skipToNextKey(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      iterator.next();
      if (!iterator.isValid() || !KeyCodec.isSameUserKey(from, iterator.key())) {
        return;
      }
    }
    iterator.seek(KeyCodec.histUpperBound(from));
  }

  @Override
  public void close() {
    iterator.close();
  }
}
