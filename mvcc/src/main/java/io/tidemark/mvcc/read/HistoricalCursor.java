package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.KeyCodec;
import java.util.Arrays;

/**
 * Iterates over the keys visible at a past revision. It merges the {@code cur} rows that are
 * unchanged since then with the {@code hist} rows that were superseded since then. No key is in
 * both sets.
 */
final class HistoricalCursor extends KeyValueCursor {
  private final RowIterator current;
  private final SupersededVersionIterator superseded;
  private final long revision;
  private byte[] curKey = {};
  private byte[] curRow = {};
  private byte[] supersededKey = {};
  private boolean started;
  private boolean hasCurrent;
  private boolean hasSuperseded;

  HistoricalCursor(RowIterator current, SupersededVersionIterator superseded, long revision) {
    this.current = current;
    this.superseded = superseded;
    this.revision = revision;
  }

  @Override
  public boolean next() {
    if (!started) {
      started = true;
      advanceCurrent();
      advanceSuperseded();
    }
    if (!hasCurrent && !hasSuperseded) {
      return false;
    }
    if (hasCurrent && (!hasSuperseded || Arrays.compareUnsigned(curKey, supersededKey) < 0)) {
      setFromCurRow(curKey, curRow);
      current.next();
      advanceCurrent();
      return true;
    }
    setFromHistRow(
        supersededKey, KeyCodec.histRevision(superseded.histKey()), superseded.histRow());
    advanceSuperseded();
    return true;
  }

  private void advanceCurrent() {
    while (current.isValid()) {
      curRow = current.value();
      if (BigEndian.getLong(curRow, 0) <= revision) {
        curKey = current.key();
        hasCurrent = true;
        return;
      }
      current.next();
    }
    hasCurrent = false;
  }

  private void advanceSuperseded() {
    hasSuperseded = superseded.next();
    if (hasSuperseded) {
      supersededKey = KeyCodec.histUserKey(superseded.histKey());
    }
  }

  @Override
  public void close() {
    superseded.close();
    current.close();
  }
}
