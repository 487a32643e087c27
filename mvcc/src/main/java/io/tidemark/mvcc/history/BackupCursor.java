package io.tidemark.mvcc.history;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.read.EventReader;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/**
 * Iterates over the records of a backup in ascending revision order: first the older versions that
 * are visible at the compact revision, then all changes from the compact revision on, including
 * tombstones. Loading these records with {@link BulkLoader} yields an equal store.
 *
 * <p>Not thread-safe. Blocks on disk I/O.
 */
public final class BackupCursor implements AutoCloseable {
  // Reopen the iterator after this many rows because, unlike a snapshot, it pins obsolete
  // memtables and SST files.
  private static final int MAX_ROWS_PER_ITERATOR = 8_192;
  private static final long MAX_BYTES_PER_ITERATOR = 16L * 1024 * 1024;

  private static final int ROWS_PER_THROTTLE = 64;

  /** The size of a read from a file. By default, each block of 4 KiB takes a system call. */
  private static final int READ_BYTES = 64 * 1024;

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final EventReader events = new EventReader();
  private final Runnable throttle;
  private @Nullable RowIterator iterator;
  private byte[] from;
  private int rows;
  private long bytes;
  private boolean closed;

  /** Opens a cursor. The caller must hold a reference to {@code snapshot}. */
  public BackupCursor(
      SharedSnapshot snapshot, StoreReader reader, long main, int sub, Runnable throttle) {
    this.reader = reader;
    this.throttle = throttle;
    this.from = KeyCodec.eventKey(main, sub);
    this.snapshot = snapshot.share();
  }

  /**
   * A record that may lack its value.
   *
   * @param omittedBytes the size of the value if it was left out, or else 0
   */
  public record Row(StoredRecord record, int omittedBytes) {}

  /** Returns the next record, or null at the end. */
  public @Nullable StoredRecord next() {
    Row row = nextRow(true);
    return row == null ? null : row.record;
  }

  /** Like {@link #next}, but can save the work of copying the value. */
  public @Nullable Row nextRow(boolean withValue) {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    while (true) {
      if (rows >= MAX_ROWS_PER_ITERATOR || bytes >= MAX_BYTES_PER_ITERATOR) {
        closeIterator();
      }
      iterator = iterator == null ? openIterator() : iterator;
      if (!iterator.isValid()) {
        return null;
      }
      if (++rows % ROWS_PER_THROTTLE == 0) {
        throttle.run();
      }
      byte[] key = iterator.key();
      boolean kept =
          KeyCodec.mainRevision(key) >= reader.state().compactRevision()
              || isVisibleAtCompaction(events.withoutValue(iterator));
      RevisionRow row = null;
      if (kept) {
        row = withValue ? RevisionRow.decode(key, iterator.value()) : events.withoutValue(iterator);
      }
      iterator.next();
      from = Arrays.copyOf(key, key.length + 1); // The smallest key after this one.
      if (row != null) {
        VersionedValue version = row.version();
        bytes += row.key().size() + version.valueBytes();
        KeyValue kv = withValue ? version.toKeyValue(row.key()) : version.toKeyOnly(row.key());
        return new Row(
            new StoredRecord(version.modRevision(), version.sub(), version.tombstone(), kv),
            withValue ? 0 : version.valueBytes());
      }
    }
  }

  private RowIterator openIterator() {
    ReadOptions options = new ReadOptions().setFillCache(false).setReadaheadSize(READ_BYTES);
    return reader
        .backend()
        .newScan(ColumnFamily.EVENTS, reader.snapshot(), options, from, null, false);
  }

  /** Compacted rows stay in {@code events} until enough of them are deleted together. */
  private boolean isVisibleAtCompaction(RevisionRow row) {
    VersionedValue change = row.version();
    if (change.tombstone()) {
      return false;
    }
    VersionedValue latest = reader.findRow(row.key(), reader.state().revision());
    if (latest != null && latest.modRevision() <= reader.state().compactRevision()) {
      return latest.modRevision() == change.modRevision() && latest.sub() == change.sub();
    }
    byte[] older =
        reader.get(ColumnFamily.HISTORY, KeyCodec.historyKey(row.key(), change.modRevision()));
    return older != null
        && VersionedValue.supersededAt(older) > reader.state().compactRevision()
        && VersionedValue.decodeHistoryRow(older).sub() == change.sub();
  }

  private void closeIterator() {
    if (iterator != null) {
      iterator.close();
      iterator = null;
    }
    rows = 0;
    bytes = 0;
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    closeIterator();
    snapshot.release();
  }
}
