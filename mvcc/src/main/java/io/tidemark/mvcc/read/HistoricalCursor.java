package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;

/**
 * Iterates over the keys visible at a past revision. It merges the {@code latest} rows that are
 * unchanged since then with the {@code history} rows that were superseded since then. A version is
 * in both sets while the entry that supersedes it is being written, and is returned once.
 *
 * <p>The {@code history} rows of a key sort newest first. A hot key can have very many, so the
 * cursor seeks after stepping over a few irrelevant rows.
 */
final class HistoricalCursor extends KeyValueCursor {
  private static final int STEPS_BEFORE_SEEK = 4;

  private final StoreReader reader;
  private final RowIterator current;
  private final RowIterator history;
  private final long revision;
  private byte[] latestKey = {};
  private byte[] latestRow = {};
  private byte[] historyKey = {};
  private byte[] historyRow = {};
  private byte[] supersededKey = {};
  private boolean started;
  private boolean hasCurrent;
  private boolean hasSuperseded;

  HistoricalCursor(StoreReader reader, RowIterator current, RowIterator history, long revision) {
    this.reader = reader;
    this.current = current;
    this.history = history;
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
    long main = KeyCodec.historyRevision(historyKey);
    set(supersededKey, VersionedValue.decodeHistoryRow(main, historyRow), reader);
    advanceSuperseded();
    return true;
  }

  private void advanceCurrent() {
    while (current.isValid()) {
      latestRow = current.value();
      if (reader.meter().isStarted()) {
        long valueBytes = VersionedValue.decodeLatestRow(latestRow).valueBytes();
        reader.meter().add(1, current.key().length + valueBytes);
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

  /** Advances to the next key with a superseded version that is visible at the revision. */
  private void advanceSuperseded() {
    if (hasSuperseded) {
      skipToNextKey(historyKey);
    }
    hasSuperseded = false;
    while (hasHistoryRow()) {
      historyKey = history.key();
      if (KeyCodec.historyRevision(historyKey) > revision) {
        skipToRevision(historyKey);
        continue;
      }
      historyRow = history.value();
      if (VersionedValue.supersededAt(historyRow) > revision) {
        hasSuperseded = true;
        supersededKey = KeyCodec.historyUserKey(historyKey);
        return;
      }
      skipToNextKey(historyKey);
    }
  }

  /**
   * Returns whether {@link #history} is on a row. If work is counted, it first passes the rows that
   * only some members have: those that await physical compaction, and those that were written ahead
   * of their entry. All members then take the same steps.
   */
  private boolean hasHistoryRow() {
    while (reader.meter().isStarted() && history.isValid()) {
      byte[] value = history.value();
      long supersededAt = VersionedValue.supersededAt(value);
      if (supersededAt > reader.state().revision()) {
        history.next();
      } else if (supersededAt <= reader.state().compactRevision()) {
        history.reportGap();
        history.seek(KeyCodec.historyUpperBound(history.key()));
      } else {
        long valueBytes = VersionedValue.decodeHistoryRow(0, value).valueBytes();
        reader.meter().add(2, history.key().length + valueBytes);
        return true;
      }
    }
    return history.isValid();
  }

  /**
   * Advances to this key's first row at or below the revision, or past the key if there is none.
   */
  private void skipToRevision(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      history.next();
      if (!hasHistoryRow()) {
        return;
      }
      byte[] at = history.key();
      if (!KeyCodec.isSameUserKey(from, at) || KeyCodec.historyRevision(at) <= revision) {
        return;
      }
    }
    reader.meter().add(WorkUnits.SEEK, 0);
    history.seek(KeyCodec.historyKeyWithRevision(from, revision));
  }

  /** Advances to the first row of the next key. */
  private void skipToNextKey(byte[] from) {
    for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
      history.next();
      if (!hasHistoryRow() || !KeyCodec.isSameUserKey(from, history.key())) {
        return;
      }
    }
    reader.meter().add(WorkUnits.SEEK, 0);
    history.seek(KeyCodec.historyUpperBound(from));
  }

  @Override
  public void close() {
    history.close();
    current.close();
  }
}
