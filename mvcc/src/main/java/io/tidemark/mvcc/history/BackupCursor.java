package io.tidemark.mvcc.history;

import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.read.ValueScanner;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the records of a backup in ascending revision order: first the older versions that
 * are visible at the compact revision, then all changes from the compact revision on, including
 * tombstones. Loading these records with {@link BulkLoader} yields an equal store.
 *
 * <p>Not thread-safe. Blocks on disk I/O. Buffers a few MB of rows, or the rows of one revision.
 */
public final class BackupCursor implements AutoCloseable {
  // Reopen the iterators after this many rows because, unlike a snapshot, they pin obsolete
  // memtables and SST files.
  private static final int MAX_ROWS_PER_ITERATOR = 8_192;
  private static final long MAX_BYTES_PER_ITERATOR = 16L * 1024 * 1024;

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final ValueScanner values;
  private final RetainedVersionsCursor retained;
  private @Nullable RowIterator iterator;
  private byte[] from;
  private int rows;
  private long bytes;
  private boolean closed;

  /** Opens a cursor. The caller must hold a reference to {@code snapshot}. */
  public BackupCursor(
      SharedSnapshot snapshot, StoreReader reader, long main, int sub, Runnable throttle) {
    this.reader = reader;
    this.values = new ValueScanner(reader);
    this.retained = new RetainedVersionsCursor(reader, values, main, throttle);
    long compacted = reader.state().compactRevision();
    this.from = main < compacted ? KeyCodec.eventKey(compacted, 0) : KeyCodec.eventKey(main, sub);
    this.snapshot = snapshot.share(); // last, so that a failed read leaks no reference
  }

  /** Returns the next record, or null at the end. */
  public @Nullable StoredRecord next() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    StoredRecord older = retained.next();
    StoredRecord record = older != null ? older : nextChange();
    if (record != null) {
      bytes += record.kv().getSerializedSize();
      if (++rows >= MAX_ROWS_PER_ITERATOR || bytes >= MAX_BYTES_PER_ITERATOR) {
        closeIterators();
      }
    }
    return record;
  }

  private @Nullable StoredRecord nextChange() {
    RowIterator current = iterator;
    if (current == null) {
      current = reader.newIterator(ColumnFamily.EVENTS, from, null, false);
      iterator = current;
    }
    if (!current.isValid()) {
      return null;
    }
    byte[] key = current.key();
    byte[] value = current.value();
    RevisionRow row = RevisionRow.decode(key, value);
    VersionedValue version = values.withValue(row.version());
    current.next();
    from = Arrays.copyOf(key, key.length + 1); // The smallest key after this one.
    return new StoredRecord(
        version.modRevision(), version.sub(), version.tombstone(), version.toKeyValue(row.key()));
  }

  private void closeIterators() {
    if (iterator != null) {
      iterator.close();
      iterator = null;
    }
    values.close();
    rows = 0;
    bytes = 0;
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    closeIterators();
    snapshot.release();
  }
}
