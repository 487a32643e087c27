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

  private final RowIterator scan;
  private final long revision;
  private byte[] key = {};
  private byte[] row = {};

  SupersededVersionIterator(RowIterator scan, long revision) {
    this.scan = scan;
    this.revision = revision;
  }

  /** Moves to the next key that has such a version. */
  boolean next() {
    if (key.length > 0) {
      leave(key);
    }
    while (scan.valid()) {
      key = scan.key();
      if (KeyCodec.histMain(key) > revision) {
        approach(key);
        continue;
      }
      row = scan.value();
      if (VersionedValue.supersededAt(row) > revision) {
        return true;
      }
      leave(key);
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
  private void approach(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      scan.next();
      if (!scan.valid()) {
        return;
      }
      byte[] at = scan.key();
      if (!KeyCodec.sameUserKey(from, at) || KeyCodec.histMain(at) <= revision) {
        return;
      }
    }
    scan.seek(KeyCodec.sameHistKey(from, revision));
  }

  /** Moves to the next key's first row. */
  private void leave(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      scan.next();
      if (!scan.valid() || !KeyCodec.sameUserKey(from, scan.key())) {
        return;
      }
    }
    scan.seek(KeyCodec.afterHistKey(from));
  }

  @Override
  public void close() {
    scan.close();
  }
}
