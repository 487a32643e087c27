package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.count.CountBucketWriter;
import io.tidemark.mvcc.count.KeyCountDeltas;
import io.tidemark.mvcc.rocksdb.BatchedCommandCounter;
import io.tidemark.mvcc.rocksdb.LongKeyCounter;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.UnindexedRevision;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.List;

/** Encodes the changes of a transaction as the rows of one write batch, and tracks their size. */
public final class TxnBatchWriter {
  private final RocksDbBackend backend;
  private final RowBatch batch;
  private long addedBytes;
  private long addedKeyWeight;

  /** Creates a writer, which uses the backend's apply batch until {@link #write} returns. */
  public TxnBatchWriter(RocksDbBackend backend) {
    this.backend = backend;
    this.batch = backend.beginApplyBatch();
  }

  /** Returns what the changes so far add to the logical size of the store. */
  public long addedBytes() {
    return addedBytes;
  }

  /** Returns the size in bytes of the rows that {@link #write} will write. */
  public long sizeBytes() {
    return batch.sizeBytes();
  }

  /** Writes events in the order of their revisions, and the versions that they supersede. */
  public void writeEvents(List<WriteEvent> events) {
    KeyCountDeltas deltas = new KeyCountDeltas(batch);
    for (WriteEvent event : events) {
      writeEvent(event);
      VersionedValue version = event.version();
      if (event.keyCountDelta() != 0) {
        deltas.add(version.modRevision(), version.sub(), event.key(), event.keyCountDelta());
      }
    }
    deltas.finishRow();
  }

  public void writeLatestVersions(List<VersionChain> changed) {
    for (VersionChain chain : changed) {
      ByteString key = chain.key();
      byte[] rowKey = chain.rowKey();
      VersionedValue base = chain.base();
      VersionedValue newest = chain.newest();
      addedKeyWeight +=
          LongKeyCounter.weight(key) * ((newest == null ? 0 : 1) - (base == null ? 0 : 1));
      if (newest != null) {
        batch.put(ColumnFamily.KEYS, rowKey, newest.encodeLatestRow());
        backend.fileBoundaries().onWrite(key.size());
      } else if (base != null) {
        batch.delete(ColumnFamily.KEYS, rowKey);
      }
      if (newest != null && newest.isCopied()) {
        batch.put(ColumnFamily.VALUES, rowKey, newest.value());
      } else if (base != null && base.isCopied()) {
        batch.delete(ColumnFamily.VALUES, rowKey);
      }
    }
  }

  /**
   * Updates the stored per-range key counts for the keys that were created or deleted.
   *
   * @param changed must be in ascending key order
   */
  public void writeCounts(CountBucketWriter buckets, List<VersionChain> changed) {
    buckets.update(changed, batch);
  }

  /**
   * Stores which keys of a large deletion remain to be deleted, or removes that record if none are
   * left.
   */
  public void writeDeferredDeletion(DeferredDeletion deletion) {
    if (deletion.count() == 0) {
      batch.delete(ColumnFamily.META, deletion.rowKey());
    } else {
      batch.put(ColumnFamily.META, deletion.rowKey(), deletion.encode());
    }
  }

  /** Writes the row of {@link UnindexedRevision}. */
  public void writeUnindexedRevision(long revision) {
    batch.put(ColumnFamily.META, UnindexedRevision.key(), UnindexedRevision.encode(revision));
  }

  public void tablePut(byte[] tableKey, ByteString value) {
    batch.put(ColumnFamily.SYSTEM, tableKey, value);
    if (backend.attachmentTombstones().covers(tableKey)) {
      backend.attachmentTombstones().onCreate(UnsafeByteOperations.unsafeWrap(tableKey));
    }
  }

  /** Counts the commands of the entry. */
  public void writeCommandCount(BatchedCommandCounter counter, int commands) {
    counter.add(batch, commands);
  }

  public void tableDelete(byte[] tableKey) {
    batch.delete(ColumnFamily.SYSTEM, tableKey);
    if (backend.attachmentTombstones().covers(tableKey)) {
      backend.attachmentTombstones().onDelete(UnsafeByteOperations.unsafeWrap(tableKey));
    }
  }

  /** Writes all rows and the new state atomically, and returns the batch size in bytes. */
  public long write(StoreState state) {
    batch.put(ColumnFamily.META, StoreState.key(), state.encode());
    backend.attachmentTombstones().beforeWrite();
    backend.longKeys().write(batch, addedKeyWeight);
    long bytes = batch.sizeBytes();
    batch.clear();
    return bytes;
  }

  private void writeEvent(WriteEvent event) {
    VersionedValue version = event.version();
    VersionedValue previous = event.previous();
    if (previous != null && event.supersedes()) {
      batch.put(
          ColumnFamily.HISTORY,
          KeyCodec.historyKey(event.key(), previous.modRevision()),
          previous.encodeHistoryRow(version.modRevision()));
      addedKeyWeight += LongKeyCounter.weight(event.key());
    }
    batch.put(
        ColumnFamily.EVENTS, version.revisionKey(), event.toRow().encodeStart(), version.value());
    addedBytes += RevisionRow.accountedBytes(event.key(), version.valueBytes());
  }
}
