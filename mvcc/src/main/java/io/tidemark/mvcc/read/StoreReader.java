package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.FutureRevisionException;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.Snapshot;

/**
 * Reads the families at a revision, through a snapshot or, for the apply thread, as they are now.
 *
 * @param snapshot null for the present
 * @param options belongs to the owner of the snapshot
 */
public record StoreReader(
    RocksDbBackend engine, @Nullable Snapshot snapshot, ReadOptions options, StoreState state)
    implements RevisionReader {

  @Override
  public long resolve(long asked) {
    if (asked <= 0) {
      return state.revision();
    }
    if (asked > state.revision()) {
      throw new FutureRevisionException(asked, state.revision());
    }
    if (asked < state.compactRevision()) {
      throw new CompactedException(asked, state.compactRevision());
    }
    return asked;
  }

  @Override
  public @Nullable VersionedValue find(ByteString key, long resolved) {
    byte[] row = engine.get(ColumnFamily.CUR, key.toByteArray(), options);
    if (row != null) {
      VersionedValue newest = VersionedValue.fromCur(row);
      if (newest.mod() <= resolved) {
        return newest;
      }
    }
    return resolved >= state.revision() ? null : findPast(key, resolved);
  }

  private @Nullable VersionedValue findPast(ByteString key, long resolved) {
    byte[] from = KeyCodec.histKey(key, resolved);
    try (RowIterator scan =
        engine.scan(ColumnFamily.HIST, snapshot, from, KeyCodec.afterHistKey(from), true)) {
      if (!scan.valid()) {
        return null;
      }
      byte[] row = scan.value();
      return VersionedValue.supersededAt(row) > resolved
          ? VersionedValue.fromHist(KeyCodec.histMain(scan.key()), row)
          : null;
    }
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, long resolved) {
    if (range.isSingle()) {
      return new SingleKeyCursor(range.key(), find(range.key(), resolved));
    }
    RowIterator current = plainScan(ColumnFamily.CUR, range);
    return resolved >= state.revision()
        ? new LatestCursor(current)
        : new HistoricalCursor(current, pastKeys(range, resolved), resolved);
  }

  @Override
  public long count(KeyRange range, long resolved) {
    if (range.isEmpty()) {
      return 0;
    }
    if (range.isSingle()) {
      return find(range.key(), resolved) == null ? 0 : 1;
    }
    byte[] from = range.key().toByteArray();
    byte[] end = range.isUnbounded() ? null : range.rangeEnd().toByteArray();
    long now = CurrentKeyCounter.of(this, from, end);
    return resolved >= state.revision()
        ? now
        : now - HistoricalKeyCounter.since(this, from, end, resolved);
  }

  private RowIterator plainScan(ColumnFamily family, KeyRange range) {
    byte[] end = range.isUnbounded() ? null : range.rangeEnd().toByteArray();
    return engine.scan(family, snapshot, range.key().toByteArray(), end, true);
  }

  private SupersededVersionIterator pastKeys(KeyRange range, long resolved) {
    byte[] end = range.isUnbounded() ? null : KeyCodec.histPrefix(range.rangeEnd());
    byte[] from = KeyCodec.histPrefix(range.key());
    return new SupersededVersionIterator(
        engine.scan(ColumnFamily.HIST, snapshot, from, end, true), resolved);
  }

  public @Nullable ByteString tableGet(SystemTable table, ByteString key) {
    byte[] value = engine.get(ColumnFamily.SYS, KeyCodec.tableKey(table, key), options);
    return value == null ? null : UnsafeByteOperations.unsafeWrap(value);
  }

  public void tableScan(
      SystemTable table, ByteString prefix, long max, BiConsumer<ByteString, ByteString> visitor) {
    byte[] from = KeyCodec.tableKey(table, prefix);
    byte[] end = KeyCodec.afterPrefix(from);
    try (RowIterator scan = engine.scan(ColumnFamily.SYS, snapshot, from, end, true)) {
      for (long left = max; left > 0 && scan.valid(); scan.next(), left--) {
        byte[] key = scan.key();
        visitor.accept(
            UnsafeByteOperations.unsafeWrap(key, 1, key.length - 1),
            UnsafeByteOperations.unsafeWrap(scan.value()));
      }
    }
  }
}
