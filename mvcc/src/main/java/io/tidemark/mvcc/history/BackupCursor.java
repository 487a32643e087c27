package io.tidemark.mvcc.history;

import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Everything a compacted store has to keep, ascending by revision: of each key the version that is
 * visible at the compact revision, then all changes from the compact revision on, deletions
 * included. Loading these records with {@link BulkLoader} gives an equal store.
 *
 * <p>One thread at a time. Blocks on the disk. Holds a few MB of rows, or those of a single
 * revision.
 */
public final class BackupCursor implements AutoCloseable {
  // An open iterator pins memtables and files that are gone otherwise; a snapshot alone doesn't.
  private static final int ROWS_PER_SCAN = 8_192;
  private static final long BYTES_PER_SCAN = 16L * 1024 * 1024;

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private @Nullable RetainedVersionsCursor settled;
  private @Nullable RowIterator scan;
  private byte[] from;
  private int rows;
  private long bytes;
  private boolean closed;

  private BackupCursor(SharedSnapshot snapshot, StoreReader reader, Runnable pause) {
    this.snapshot = snapshot;
    this.reader = reader;
    this.settled = new RetainedVersionsCursor(reader, pause);
    this.from = KeyCodec.revKey(Math.max(0, reader.state().compactRevision()), 0);
  }

  /** The caller must be a user of {@code snapshot}. */
  public static BackupCursor open(SharedSnapshot snapshot, StoreReader reader, Runnable pause) {
    if (!snapshot.retain()) {
      throw new IllegalStateException("the view is closed");
    }
    try {
      return new BackupCursor(snapshot, reader, pause);
    } catch (RuntimeException e) {
      snapshot.release();
      throw e;
    }
  }

  /** The next record; null when there are no more. */
  public @Nullable StoredRecord next() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    RetainedVersionsCursor older = settled;
    if (older != null) {
      StoredRecord record = older.next();
      if (record != null) {
        return record;
      }
      older.close();
      settled = null;
    }
    return nextChange();
  }

  private @Nullable StoredRecord nextChange() {
    RowIterator open = scan;
    if (open == null) {
      open = reader.engine().scan(ColumnFamily.REV, reader.snapshot(), from, null, false);
      scan = open;
      rows = 0;
      bytes = 0;
    }
    if (!open.valid()) {
      return null;
    }
    byte[] key = open.key();
    byte[] value = open.value();
    RevisionRow row = RevisionRow.decode(key, value);
    open.next();
    bytes += value.length;
    if (++rows >= ROWS_PER_SCAN || bytes >= BYTES_PER_SCAN) {
      from = Arrays.copyOf(key, key.length + 1); // the smallest key behind this one
      open.close();
      scan = null;
    }
    VersionedValue version = row.version();
    return new StoredRecord(
        version.mod(), version.sub(), version.tombstone(), version.toKeyValue(row.key()));
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (settled != null) {
      settled.close();
    }
    if (scan != null) {
      scan.close();
    }
    snapshot.release();
  }
}
