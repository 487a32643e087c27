package io.tidemark.mvcc.read;

import com.google.common.base.Suppliers;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the keys that were visible at a past revision. It merges the rows of {@code keys}
 * that are unchanged since then with the rows of {@code history} that were superseded since then.
 *
 * <p>A page must not cost the rest of its range, but one step of RocksDB passes any number of
 * compacted rows. The cursor therefore reads {@code keys} in batches, and {@code history} only up
 * to the end of each batch. If many compacted rows are in between, it goes on one key at a time.
 * After many keys that are invisible at its revision, it finds the next visible one by counting.
 *
 * <p>The prefix of a lock or a queue is mostly keys that were deleted long ago. If few keys have
 * come and gone since its revision, the cursor knows which, and seeks past all the others.
 */
final class HistoricalCursor extends KeyValueCursor {
  /** A hot key has very many versions, so the cursor seeks after it has passed a few. */
  private static final int STEPS_BEFORE_SEEK = 4;

  private static final int MIN_BATCH_ROWS = 16;
  private static final int MAX_BATCH_ROWS = 256;
  private static final int MAX_BATCH_BYTES = 256 * 1024;

  /** A search by counts costs about as much as passing the keys of this many buckets. */
  private static final int BUCKETS_BEFORE_SEARCH = 16;

  /** This many consecutive compacted rows count as a gap. */
  private static final int GAP_ENTRIES = 256;

  /** Reading this much of the list of created and deleted keys costs as much as a few seeks. */
  private static final int MAX_DELTA_BYTES = 16 * 1024;

  private final StoreReader reader;
  private final long revision;
  private final boolean descending;
  private final ValueScanner values;
  private final ArrayDeque<KeyVersionRow> batch = new ArrayDeque<>();
  private KeyRange range;
  private LatestCursor latest;
  private int batchRows = MIN_BATCH_ROWS;

  private boolean latestEnded;

  /** The rows of the batch up to which {@link #history} reaches, and whether it goes to the end. */
  private int coveredRows;

  private boolean coversRest;

  /** The rows for which {@link #history} is opened one at a time, after it has met a gap. */
  private int rowsNearGap;

  private boolean metGap;
  private boolean started;
  private @Nullable RowIterator history;

  /** The key of the row that {@link #history} is on, or null at its end. */
  private byte @Nullable [] historyKey;

  /** A row of the current key, whose other versions have yet to be passed. */
  private byte @Nullable [] unskipped;

  /**
   * The number of consecutive keys, up to the current one, that exist neither now nor at the
   * revision.
   */
  private int deadKeys;

  /** The keys that have been deleted since the revision, unless too many have come and gone. */
  private final Supplier<Optional<NavigableSet<byte[]>>> deleted;

  HistoricalCursor(StoreReader reader, KeyRange range, long revision, boolean descending) {
    this.reader = reader;
    this.range = range;
    this.revision = revision;
    this.descending = descending;
    this.latest = new LatestCursor(reader, range, descending);
    this.values = new ValueScanner(reader, descending);
    this.deleted =
        Suppliers.memoize(
            () -> Optional.ofNullable(reader.deletedAfter(range, revision, MAX_DELTA_BYTES)));
  }

  @Override
  public boolean next() {
    int maxInvisible =
        BUCKETS_BEFORE_SEARCH * reader.backend().countIndexConfig().maxKeysPerBucket();
    for (int invisible = 1; ; invisible++) {
      if (unskipped != null) {
        RowIterator rows = Objects.requireNonNull(history);
        if (deadKeys > STEPS_BEFORE_SEEK && !metGap && deleted.get().isPresent()) {
          skipDeadKeys(rows, deleted.get().orElseThrow());
        } else {
          skipVersions(rows, unskipped);
        }
        unskipped = null;
      }
      while (metGap || (coveredRows == 0 && historyKey == null)) {
        if (metGap ? reader.count(rest(), revision) == 0 : coversRest || rest().isEmpty()) {
          return false;
        }
        openHistory();
      }
      if (readNextKey()) {
        return true;
      }
      if (invisible % maxInvisible == 0) {
        KeyRange nearer = VisibleKeySearch.skipInvisible(reader, revision, range, key, descending);
        if (nearer == null) {
          return false;
        }
        restart(nearer);
      }
    }
  }

  private void restart(KeyRange rest) {
    latest.close();
    latest = new LatestCursor(reader, rest, descending);
    range = rest;
    batch.clear();
    batchRows = MIN_BATCH_ROWS;
    coveredRows = 0;
    historyKey = null;
    unskipped = null;
    latestEnded = coversRest = metGap = started = false;
  }

  /** Returns the part of the range after the current key. */
  private KeyRange rest() {
    return started ? range.after(UnsafeByteOperations.unsafeWrap(key), descending) : range;
  }

  private void readBatch() {
    for (long bytes = 0; !latestEnded && batch.size() < batchRows && bytes < MAX_BATCH_BYTES; ) {
      latestEnded = !latest.next();
      if (!latestEnded) {
        batch.add(new KeyVersionRow(latest.key, latest.version));
        bytes += batch.getLast().heapBytes();
      }
    }
    batchRows = Math.min(2 * batchRows, MAX_BATCH_ROWS);
  }

  private void openHistory() {
    if (batch.isEmpty()) {
      readBatch();
    }
    rowsNearGap = metGap ? Math.max(1, batch.size()) : rowsNearGap;
    metGap = false;
    boolean nearGap = rowsNearGap > 0;
    rowsNearGap -= nearGap ? 1 : 0;
    coveredRows = nearGap ? Math.min(1, batch.size()) : batch.size();
    coversRest = batch.isEmpty() || (latestEnded && !nearGap);

    KeyRange rest = rest();
    byte[] from = KeyCodec.historyPrefix(rest.key());
    byte[] end = rest.isUnbounded() ? null : KeyCodec.historyPrefix(rest.rangeEnd());
    if (!coversRest) {
      byte[] last = (nearGap ? batch.getFirst() : batch.getLast()).key();
      byte[] newest = KeyCodec.historyKey(UnsafeByteOperations.unsafeWrap(last), Long.MAX_VALUE);
      from = descending ? newest : from;
      end = descending ? end : KeyCodec.historyUpperBound(newest);
    }
    closeHistory();
    history =
        reader.newScan(ColumnFamily.HISTORY, from, end, descending, nearGap ? 0 : GAP_ENTRIES);
    readKey(history);
  }

  /** Moves to the next key that has any version, and returns whether one of them is visible. */
  private boolean readNextKey() {
    started = true;
    KeyVersionRow newest = coveredRows == 0 ? null : batch.peek();
    byte[] versions = historyKey;
    int order = -1;
    if (versions != null) {
      key = KeyCodec.historyUserKey(versions);
      int ascending = newest == null ? 0 : Arrays.compareUnsigned(newest.key(), key);
      order = newest == null ? 1 : descending ? -ascending : ascending;
    }
    VersionedValue visible = null;
    if (order <= 0) {
      KeyVersionRow row = batch.remove();
      coveredRows--;
      key = row.key();
      visible = row.version().modRevision() <= revision ? row.version() : null;
    }
    if (versions != null && order >= 0) {
      visible = visible == null ? findVisible(Objects.requireNonNull(history), versions) : visible;
      if (visible == null && metGap) { // the gap may be among this key's versions
        visible = reader.findRow(UnsafeByteOperations.unsafeWrap(key), revision);
      }
      unskipped = versions;
    }
    deadKeys = order > 0 && visible == null ? deadKeys + 1 : 0;
    if (visible != null) {
      set(key, visible, values);
    }
    return visible != null;
  }

  /** The versions of a key come newest first, or oldest first in a descending scan. */
  private @Nullable VersionedValue findVisible(RowIterator rows, byte[] versions) {
    for (int steps = 0; steps <= STEPS_BEFORE_SEEK + 1 && isOn(versions); steps++) {
      boolean tooNew = KeyCodec.historyRevision(Objects.requireNonNull(historyKey)) > revision;
      if (!tooNew) {
        byte[] row = rows.smallValue();
        if (VersionedValue.supersededAt(row) > revision) {
          return VersionedValue.decodeHistoryRow(row);
        }
      }
      if (tooNew == descending) {
        return null;
      } else if (steps < STEPS_BEFORE_SEEK) {
        step(rows);
      } else if (steps == STEPS_BEFORE_SEEK) {
        rows.seek(KeyCodec.historyKeyWithRevision(versions, revision));
        readKey(rows);
      }
    }
    return null;
  }

  private void skipVersions(RowIterator rows, byte[] versions) {
    for (int steps = 0; steps < STEPS_BEFORE_SEEK && isOn(versions); steps++) {
      step(rows);
    }
    if (isOn(versions)) {
      if (descending) {
        rows.seekForPrev(KeyCodec.historyKeyWithRevision(versions, Long.MAX_VALUE));
      } else {
        rows.seek(KeyCodec.historyUpperBound(versions));
      }
      readKey(rows);
    }
  }

  /** Seeks the next key that exists now or has been deleted since. No other can be visible. */
  private void skipDeadKeys(RowIterator rows, NavigableSet<byte[]> deletedKeys) {
    NavigableSet<byte[]> ordered = descending ? deletedKeys.descendingSet() : deletedKeys;
    byte[] next = ordered.higher(key);
    if (coveredRows > 0) {
      byte[] existing = batch.getFirst().key();
      if (next == null || ordered.comparator().compare(existing, next) < 0) {
        next = existing;
      }
    }
    if (next == null) {
      historyKey = null;
      return;
    }
    byte[] newest = KeyCodec.historyKey(UnsafeByteOperations.unsafeWrap(next), Long.MAX_VALUE);
    if (descending) {
      rows.seekForPrev(KeyCodec.historyUpperBound(newest));
    } else {
      rows.seek(newest);
    }
    readKey(rows);
  }

  private boolean isOn(byte[] versions) {
    return historyKey != null && KeyCodec.isSameUserKey(versions, historyKey);
  }

  private void step(RowIterator rows) {
    if (descending) {
      rows.prev();
    } else {
      rows.next();
    }
    readKey(rows);
  }

  private void readKey(RowIterator rows) {
    historyKey = rows.isValid() ? rows.key() : null;
    metGap = historyKey == null && rows.isIncomplete();
  }

  private void closeHistory() {
    if (history != null) {
      history.close();
      history = null;
    }
  }

  @Override
  public void close() {
    closeHistory();
    values.close();
    latest.close();
  }
}
