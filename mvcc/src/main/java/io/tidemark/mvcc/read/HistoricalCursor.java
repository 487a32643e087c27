package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.KeyCodec;
import java.util.Arrays;

/**
 * Iterates over the keys visible at a past revision. It merges the {@code latest} rows that are
 * unchanged since then with the {@code history} rows that were superseded since then. No key is in
 * both sets.
 */
final class HistoricalCursor extends KeyValueCursor {
  private final RowIterator current;
  private final SupersededVersionIterator superseded;
  private final long revision;
  private byte[] latestKey = {};
  private byte[] latestRow = {};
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
    if (hasCurrent && (!hasSuperseded || Arrays.compareUnsigned(latestKey, supersededKey) < 0)) {
      setFromLatestRow(latestKey, latestRow);
      current.next();
      advanceCurrent();
      return true;
    }
    setFromHistoryRow(
        supersededKey, KeyCodec.historyRevision(superseded.historyKey()), superseded.historyRow());
    advanceSuperseded();
    return true;
  }

  private void advanceCurrent() {
    while (current.isValid()) {
      latestRow = current.value();
      if (BigEndian.getLong(latestRow, 0) <= revision) {
        latestKey = current.key();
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
      supersededKey = KeyCodec.historyUserKey(superseded.historyKey());
    }
  }

  @Override
  public void close() {
    superseded.close();
    current.close();
  }
}
