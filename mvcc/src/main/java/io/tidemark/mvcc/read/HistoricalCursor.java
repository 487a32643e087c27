package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.KeyCodec;
import java.util.Arrays;

/**
 * What was visible at a past revision: the keys of {@code cur} not written since, merged with the
 * versions in {@code hist} that were replaced since. No key can be in both.
 */
final class HistoricalCursor extends KeyValueCursor {
  private final RowIterator current;
  private final SupersededVersionIterator past;
  private final long revision;
  private byte[] curKey = {};
  private byte[] curRow = {};
  private byte[] pastKey = {};
  private boolean started;
  private boolean hasCurrent;
  private boolean hasPast;

  HistoricalCursor(RowIterator current, SupersededVersionIterator past, long revision) {
    this.current = current;
    this.past = past;
    this.revision = revision;
  }

  @Override
  public boolean next() {
    if (!started) {
      started = true;
      findCurrent();
      findPast();
    }
    if (!hasCurrent && !hasPast) {
      return false;
    }
    if (hasCurrent && (!hasPast || Arrays.compareUnsigned(curKey, pastKey) < 0)) {
      showCur(curKey, curRow);
      current.next();
      findCurrent();
      return true;
    }
    showHist(pastKey, KeyCodec.histMain(past.histKey()), past.histRow());
    findPast();
    return true;
  }

  private void findCurrent() {
    while (current.valid()) {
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

  private void findPast() {
    hasPast = past.next();
    if (hasPast) {
      pastKey = KeyCodec.histUserKey(past.histKey());
    }
  }

  @Override
  public void close() {
    past.close();
    current.close();
  }
}
