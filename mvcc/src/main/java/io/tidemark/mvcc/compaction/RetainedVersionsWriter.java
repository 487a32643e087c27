package io.tidemark.mvcc.compaction;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * What one slice of compaction adds to {@code settled} and takes from it: the versions whose rows
 * of {@code rev} it has passed, less those that a later row has replaced. A version that came and
 * went within the slice isn't written at all.
 */
final class RetainedVersionsWriter {
  private final SerializedWriteBatch batch;
  private final int columnFamilyId;

  /** The slice before may have ended inside of this revision, and have written rows of it. */
  private final long firstRevision;

  private final NavigableMap<ByteString, Long> added = new TreeMap<>(KeyComparator::compare);

  RetainedVersionsWriter(RocksDbBackend backend, SerializedWriteBatch batch, long firstRevision) {
    this.batch = batch;
    this.columnFamilyId = backend.columnFamilyId(ColumnFamily.SETTLED);
    this.firstRevision = firstRevision;
  }

  /**
   * The rows of {@code rev} in ascending order.
   *
   * @param key the row's, kept until the slice ends
   */
  void add(ByteString key, RevisionRow row) {
    long main = row.version().modRevision();
    if (row.supersedes()) {
      remove(key, row.prevRevision());
    }
    if (!row.version().tombstone()) {
      added.put(key, main);
    } else if (!row.supersedes()) {
      remove(key, main); // put and deleted by the same revision
    }
  }

  private void remove(ByteString key, long main) {
    if (!added.remove(key, main) || main == firstRevision) {
      batch.delete(columnFamilyId, KeyCodec.settledKey(main, key));
    }
  }

  /** Writes what is left to the batch. */
  void finish() {
    added.forEach((key, main) -> batch.beginPut(columnFamilyId, KeyCodec.settledKey(main, key), 0));
  }
}
