package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;

/**
 * Iterates over the keys visible at a past revision. It merges the {@code latest} rows that are
 * unchanged since then with the {@code history} rows that were superseded since then. A version is
 * in both sets while the entry that supersedes it is being written, and is returned once.
 */
final class HistoricalCursor extends KeyValueCursor {
  private final StoreReader reader;
  private final RowIterator current;
  private final SupersededVersionIterator superseded;
  private final long revision;
  private byte[] latestKey = {};
  private byte[] latestRow = {};
  private byte[] supersededKey = {};
  private boolean started;
  private boolean hasCurrent;
  private boolean hasSuperseded;

  HistoricalCursor(
      StoreReader reader,
      RowIterator current,
      SupersededVersionIterator superseded,
      long revision) {
    this.reader = reader;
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
    if (hasCurrent && hasSuperseded && Arrays.equals(latestKey, supersededKey)) {
      advanceSuperseded();
    }
    if (hasCurrent && (!hasSuperseded || Arrays.compareUnsigned(latestKey, supersededKey) < 0)) {
      set(latestKey, VersionedValue.decodeLatestRow(latestRow), reader);
      current.next();
      advanceCurrent();
      return true;
    }
    long main = KeyCodec.historyRevision(superseded.historyKey());
    set(supersededKey, VersionedValue.decodeHistoryRow(main, superseded.historyRow()), reader);
    advanceSuperseded();
    return true;
  }

  private void advanceCurrent() {
    while (current.isValid()) {
      latestRow = current.value();
      if (reader.meter().isStarted()) {
        reader
            .meter()
            .add(
                1,
                (long) current.key().length
                    + VersionedValue.decodeLatestRow(latestRow).valueBytes());
      }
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
