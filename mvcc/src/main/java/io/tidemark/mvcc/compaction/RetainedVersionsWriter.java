package io.tidemark.mvcc.compaction;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Updates the {@code retained} column family, the index of versions that survive compaction, for
 * one compaction batch. It adds each put that the batch scans and removes the versions that those
 * rows superseded. A version that is added and superseded within the batch is never written.
 */
final class RetainedVersionsWriter {
  private final RowBatch batch;

  /**
   * The revision at which this batch starts. The previous batch may have written some of its {@code
   * retained} rows, so removing one always needs a RocksDB delete.
   */
  private final long firstRevision;

  private final NavigableMap<ByteString, Long> added = new TreeMap<>(KeyComparator::compare);

  RetainedVersionsWriter(RowBatch batch, long firstRevision) {
    this.batch = batch;
    this.firstRevision = firstRevision;
  }

  /**
   * Records one change of the history that is being compacted. Changes must be added in revision
   * order.
   *
   * @param key the row's user key, retained until the batch ends
   */
  void add(ByteString key, RevisionRow row) {
    long main = row.version().modRevision();
    if (row.supersedes()) {
      remove(key, row.prevRevision());
    }
    if (!row.version().tombstone()) {
      added.put(key, main);
    } else if (!row.supersedes()) {
      remove(key, main); // The key was put and deleted in the same revision.
    }
  }

  private void remove(ByteString key, long main) {
    if (!added.remove(key, main) || main == firstRevision) {
      batch.delete(ColumnFamily.RETAINED, KeyCodec.retainedKey(main, key));
    }
  }

  /**
   * Writes a {@code retained} row for each scanned put that no later change in this batch
   * superseded.
   */
  void finish() {
    added.forEach(
        (key, main) ->
            batch.put(ColumnFamily.RETAINED, KeyCodec.retainedKey(main, key), ByteString.EMPTY));
  }
}
