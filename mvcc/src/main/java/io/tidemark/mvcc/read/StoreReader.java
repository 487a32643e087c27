package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.mvcc.rocksdb.GapCache;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.Snapshot;

/**
 * Reads the column families at a revision, either through a RocksDB snapshot or, on the apply
 * thread, directly.
 *
 * @param snapshot null to read the latest data
 * @param options owned and closed by the owner of the snapshot
 * @param meter receives the work of cursors and counts; started only by a write transaction
 */
public record StoreReader(
    RocksDbBackend backend,
    @Nullable Snapshot snapshot,
    ReadOptions options,
    StoreState state,
    WorkMeter meter)
    implements RevisionReader {
  /** The work of counting at least this many keys. It covers two buckets of very long keys. */
  private static final int LARGE_COUNT = 32_768;

  public StoreReader(
      RocksDbBackend backend, @Nullable Snapshot snapshot, ReadOptions options, StoreState state) {
    this(backend, snapshot, options, state, new WorkMeter());
  }

  @Override
  public long resolve(long requested) {
    return requested <= 0
        ? state.revision()
        : RevisionException.check(requested, state.compactRevision(), state.revision());
  }

  /** Reads one row, or returns null if it is absent. */
  public byte @Nullable [] get(ColumnFamily family, byte[] key) {
    return backend.get(family, key, options);
  }

  /**
   * Returns the version of {@code key} at a revision from {@link #resolve}, or null if the key did
   * not exist.
   */
  public @Nullable VersionedValue find(ByteString key, long resolved) {
    VersionedValue found = findRow(key, resolved);
    return found == null ? null : withValue(found);
  }

  /** Returns a version that was decoded from a row, after loading its value if it is separated. */
  public VersionedValue withValue(VersionedValue stored) {
    return stored.isValueLoaded()
        ? stored
        : stored.withValueRow(get(ColumnFamily.VALUES, stored.revisionKey()));
  }

  /** Like {@link #find}, but does not load a separated value. */
  public @Nullable VersionedValue findRow(ByteString key, long resolved) {
    byte[] row = get(ColumnFamily.LATEST, key.toByteArray());
    if (row != null) {
      VersionedValue newest = VersionedValue.decodeLatestRow(row);
      if (newest.modRevision() <= resolved) {
        return newest;
      }
    }
    return resolved >= state.revision() ? null : findSuperseded(key, resolved);
  }

  private @Nullable VersionedValue findSuperseded(ByteString key, long resolved) {
    byte[] from = KeyCodec.historyKey(key, resolved);
    try (RowIterator iterator =
        newIterator(ColumnFamily.HISTORY, from, KeyCodec.historyUpperBound(from), true)) {
      if (!iterator.isValid()) {
        return null;
      }
      byte[] row = iterator.value();
      return VersionedValue.supersededAt(row) > resolved
          ? VersionedValue.decodeHistoryRow(KeyCodec.historyRevision(iterator.key()), row)
          : null;
    }
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, long resolved) {
    if (range.isSingle()) {
      return new SingleKeyCursor(range.key(), find(range.key(), resolved));
    }
    byte[] end = range.isUnbounded() ? null : range.rangeEnd().toByteArray();
    meter.add(resolved >= state.revision() ? WorkUnits.ITERATOR : 2 * WorkUnits.ITERATOR, 0);
    RowIterator current = newIterator(ColumnFamily.LATEST, range.key().toByteArray(), end, true);
    return resolved >= state.revision()
        ? new LatestCursor(current)
        : new HistoricalCursor(this, current, historyRows(range), resolved);
  }

  @Override
  public long count(KeyRange range, long resolved) {
    if (range.isEmpty()) {
      return 0;
    }
    if (range.isSingle()) {
      return findRow(range.key(), resolved) == null ? 0 : 1;
    }
    if (meter.isStarted() && resolved < state.revision()) {
      // The work of summing rollups depends on how many of them this member has built.
      return countByScan(range, resolved);
    }
    byte[] from = range.key().toByteArray();
    byte[] end = range.isUnbounded() ? null : range.rangeEnd().toByteArray();
    long now = CurrentKeyCounter.count(this, from, end);
    if (meter.isStarted()) {
      meterCount(now, from, end);
    }
    return resolved >= state.revision()
        ? now
        : now - HistoricalKeyCounter.deltaSince(this, from, end, resolved);
  }

  /**
   * A count scans the partial buckets at both ends, whose keys may be of any length. The buckets
   * differ between members, so a small range is charged for all its keys, and a large one flatly.
   */
  private void meterCount(long keys, byte[] from, byte @Nullable [] end) {
    meter.add(3 * WorkUnits.ITERATOR + Math.min(keys, LARGE_COUNT), 0);
    if (keys > 0 && keys < LARGE_COUNT) {
      try (RowIterator rows = newIterator(ColumnFamily.KEYS, from, end, true)) {
        for (; rows.isValid(); rows.next()) {
          meter.add(0, 4L * rows.key().length);
        }
      }
    }
  }

  private long countByScan(KeyRange range, long resolved) {
    long keys = 0;
    try (KeyValueCursor cursor = cursor(range, resolved)) {
      while (cursor.next()) {
        keys++;
      }
    }
    return keys;
  }

  /** Opens an iterator like {@link RocksDbBackend#newIterator}, on this reader's snapshot. */
  public RowIterator newIterator(
      ColumnFamily family, byte[] from, byte @Nullable [] end, boolean fillCache) {
    GapCache gaps = meter.gapCache(this, family);
    return gaps != null
        ? gaps.newIterator(from, end)
        : backend.newIterator(family, snapshot, from, end, fillCache);
  }

  private RowIterator historyRows(KeyRange range) {
    byte[] end = range.isUnbounded() ? null : KeyCodec.historyPrefix(range.rangeEnd());
    return newIterator(ColumnFamily.HISTORY, KeyCodec.historyPrefix(range.key()), end, true);
  }

  public @Nullable ByteString tableGet(SystemTable table, ByteString key) {
    byte[] value = get(ColumnFamily.SYSTEM, KeyCodec.tableKey(table, key));
    return value == null ? null : UnsafeByteOperations.unsafeWrap(value);
  }

  /**
   * Visits the rows whose key begins with {@code prefix} in ascending order, until the visitor
   * returns false.
   *
   * @return whether the visitor accepted every row
   */
  public boolean tableScan(
      SystemTable table, ByteString prefix, BiPredicate<ByteString, ByteString> visitor) {
    byte[] from = KeyCodec.tableKey(table, prefix);
    return tableScan(from, KeyCodec.prefixEnd(from), visitor);
  }

  /**
   * Visits the rows at and after {@code first} in ascending order, until the visitor returns false.
   */
  public void tableScanFrom(
      SystemTable table, ByteString first, BiPredicate<ByteString, ByteString> visitor) {
    byte[] end = KeyCodec.prefixEnd(KeyCodec.tableKey(table, ByteString.EMPTY));
    tableScan(KeyCodec.tableKey(table, first), end, visitor);
  }

  private boolean tableScan(byte[] from, byte[] end, BiPredicate<ByteString, ByteString> visitor) {
    try (RowIterator iterator = newIterator(ColumnFamily.SYSTEM, from, end, true)) {
      for (; iterator.isValid(); iterator.next()) {
        ByteString key = KeyCodec.tableRowKey(UnsafeByteOperations.unsafeWrap(iterator.key()));
        if (!visitor.test(key, UnsafeByteOperations.unsafeWrap(iterator.value()))) {
          return false;
        }
      }
      return true;
    }
  }

  /** Iterates over the latest version of each key by scanning {@code latest}. */
  private final class LatestCursor extends KeyValueCursor {
    private final RowIterator iterator;
    private boolean started;

    LatestCursor(RowIterator iterator) {
      this.iterator = iterator;
    }

    @Override
    public boolean next() {
      if (started) {
        iterator.next();
      }
      started = true;
      if (!iterator.isValid()) {
        return false;
      }
      set(iterator.key(), VersionedValue.decodeLatestRow(iterator.value()), StoreReader.this);
      meter.add(1, (long) key.length + version.valueBytes());
      return true;
    }

    @Override
    public void close() {
      iterator.close();
    }
  }
}
