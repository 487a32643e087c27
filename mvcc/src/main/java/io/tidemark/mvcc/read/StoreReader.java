package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.count.KeyCountDeltas;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.NavigableSet;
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
 * @param cachesScans whether cursors fill the block cache
 */
public record StoreReader(
    RocksDbBackend backend,
    @Nullable Snapshot snapshot,
    ReadOptions options,
    StoreState state,
    boolean cachesScans) {

  public StoreReader(
      RocksDbBackend backend, @Nullable Snapshot snapshot, ReadOptions options, StoreState state) {
    this(backend, snapshot, options, state, true);
  }

  /** Returns a reader for scans of the whole store, which must not evict the blocks in use. */
  public StoreReader withoutCaching() {
    return new StoreReader(backend, snapshot, options, state, false);
  }

  /**
   * Validates a requested revision and returns the revision to read at; 0 or less requests the
   * latest.
   *
   * @throws RevisionException if the revision is compacted or in the future
   */
  public long resolve(long requested) {
    return requested <= 0
        ? state.revision()
        : RevisionException.check(requested, state.compactRevision(), state.revision());
  }

  /** Returns a reader of a revision from {@link #resolve}. */
  public RevisionReader at(long resolved) {
    return new RevisionReader() {
      @Override
      public KeyValueCursor cursor(KeyRange range, boolean descending) {
        if (range.isSingle()) {
          return ListCursor.of(range.key(), findRow(range.key(), resolved), this);
        }
        return resolved >= state.revision()
            ? new LatestCursor(StoreReader.this, range, descending)
            : new HistoricalCursor(StoreReader.this, range, resolved, descending);
      }

      @Override
      public long count(KeyRange range) {
        return StoreReader.this.count(range, resolved);
      }

      @Override
      public VersionedValue withValue(byte[] key, VersionedValue version) {
        return StoreReader.this.withValue(key, version);
      }
    };
  }

  /** Reads one row, or returns null if it is absent. */
  public byte @Nullable [] get(ColumnFamily family, byte[] key) {
    return backend.get(family, key, options);
  }

  /**
   * Reads one change.
   *
   * @throws StorageException if its row is missing
   */
  public RevisionRow event(long main, int sub) {
    byte[] key = KeyCodec.eventKey(main, sub);
    byte[] row = get(ColumnFamily.EVENTS, key);
    if (row == null) {
      throw new StorageException("the change at revision %d/%d is missing".formatted(main, sub));
    }
    return RevisionRow.decode(key, row);
  }

  /** Returns a version that this reader has found, with its value. */
  public VersionedValue withValue(byte[] key, VersionedValue stored) {
    if (stored.isValueLoaded()) {
      return stored;
    }
    byte[] copy = stored.latest() && stored.isCopied() ? get(ColumnFamily.VALUES, key) : null;
    return copy == null
        ? withValueOfEvent(stored)
        : stored.withValue(UnsafeByteOperations.unsafeWrap(copy));
  }

  VersionedValue withValueOfEvent(VersionedValue stored) {
    return stored.withValue(event(stored.modRevision(), stored.sub()).version().value());
  }

  /**
   * Returns the version of {@code key} at a revision from {@link #resolve}, or null if the key did
   * not exist. Only a small value is loaded.
   */
  public @Nullable VersionedValue findRow(ByteString key, long resolved) {
    byte[] row = get(ColumnFamily.KEYS, key.toByteArray());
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
          ? VersionedValue.decodeHistoryRow(row)
          : null;
    }
  }

  public long count(KeyRange range, long resolved) {
    if (range.isEmpty()) {
      return 0;
    }
    if (range.isSingle()) {
      return findRow(range.key(), resolved) == null ? 0 : 1;
    }
    byte[] from = range.key().toByteArray();
    byte[] end = range.isUnbounded() ? null : range.rangeEnd().toByteArray();
    long now = CurrentKeyCounter.count(this, from, end);
    if (resolved >= state.revision()) {
      return now;
    }
    try (RowIterator deltas = deltasAfter(resolved)) {
      return now - KeyCountDeltas.sumAfter(deltas, resolved, from, end);
    }
  }

  /** See {@link KeyCountDeltas#deletedAfter}. */
  @Nullable NavigableSet<byte[]> deletedAfter(KeyRange range, long resolved, int maxBytes) {
    byte[] end = range.isUnbounded() ? null : range.rangeEnd().toByteArray();
    try (RowIterator deltas = deltasAfter(resolved)) {
      return KeyCountDeltas.deletedAfter(
          deltas, resolved, range.key().toByteArray(), end, maxBytes);
    }
  }

  private RowIterator deltasAfter(long resolved) {
    return newScan(ColumnFamily.COUNT, CountKeyCodec.deltasAfter(resolved), null, false, 0);
  }

  /** Opens an iterator like {@link RocksDbBackend#newIterator}, on this reader's snapshot. */
  public RowIterator newIterator(
      ColumnFamily family, byte[] from, byte @Nullable [] end, boolean fillCache) {
    return backend.newIterator(family, snapshot, from, end, fillCache);
  }

  RowIterator newScan(
      ColumnFamily family, byte[] from, byte @Nullable [] end, boolean descending, int maxSkipped) {
    ReadOptions scan =
        new ReadOptions().setFillCache(cachesScans).setMaxSkippableInternalKeys(maxSkipped);
    return backend.newScan(family, snapshot, scan, from, end, descending);
  }

  RowIterator newLookupIterator(ColumnFamily family) {
    return backend.newLookupIterator(family, snapshot, cachesScans);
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
        if (!visitor.test(key, UnsafeByteOperations.unsafeWrap(iterator.smallValue()))) {
          return false;
        }
      }
      return true;
    }
  }
}
