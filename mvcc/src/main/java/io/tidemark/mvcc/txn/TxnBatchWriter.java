package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.count.CountBucketWriter;
import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.count.CountRollupRowWriter;
import io.tidemark.mvcc.count.KeyCountDeltas;
import io.tidemark.mvcc.model.StorageException;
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
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;

/** Encodes the changes of a transaction as the rows of one write batch, and tracks their size. */
public final class TxnBatchWriter {
  /** The size of the values that one batch copies to {@code history}. */
  private static final int MAX_COPIED_BYTES = 2 * 1024 * 1024;

  private final RocksDbBackend backend;
  private final RowBatch batch;
  private long addedBytes;
  private long addedKeyWeight;
  private boolean keySetChanged;

  /** The superseded versions up to this mod revision have their {@code history} rows already. */
  private long historyWrittenUpTo;

  /** Creates a writer, which uses the backend's apply batch until {@link #write} returns. */
  public TxnBatchWriter(RocksDbBackend backend) {
    this.backend = backend;
    this.batch = backend.beginApplyBatch();
  }

  /**
   * Returns the net change in logical database size so far. Each value counts once, in whichever
   * rows it is stored.
   */
  public long addedBytes() {
    return addedBytes;
  }

  /** Returns the size in bytes of the rows that {@link #write} will write. */
  public long sizeBytes() {
    return batch.sizeBytes();
  }

  /** Returns whether any key was created or deleted. */
  public boolean hasKeySetChanged() {
    return keySetChanged;
  }

  /**
   * If the events supersede more stored values than one batch should copy, writes the {@code
   * history} rows of the committed versions now, in small batches. Such a row has no effect while
   * its version is still in {@code latest}, so the transaction remains atomic. Must be called
   * first.
   *
   * @param committedRevision the revision before the transaction
   * @param onBatchWritten receives the size in bytes of each batch; may block to apply backpressure
   */
  public void writeHistoryAhead(
      List<WriteEvent> events, long committedRevision, LongConsumer onBatchWritten) {
    long copiedBytes = 0;
    for (WriteEvent event : events) {
      VersionedValue previous = event.previous();
      if (previous != null && event.supersedes() && !previous.separated()) {
        copiedBytes += previous.valueBytes();
      }
    }
    if (copiedBytes <= MAX_COPIED_BYTES) {
      return;
    }
    historyWrittenUpTo = committedRevision;
    for (WriteEvent event : events) {
      VersionedValue previous = event.previous();
      if (previous == null || !event.supersedes() || previous.modRevision() > committedRevision) {
        continue;
      }
      // The row may exist after a crash, and SingleDelete requires that it is written only once.
      long supersededAt = event.version().modRevision();
      byte[] row =
          backend.get(
              ColumnFamily.HISTORY, KeyCodec.historyKey(event.key(), previous.modRevision()));
      if (row == null || VersionedValue.supersededAt(row) != supersededAt) {
        putHistoryRow(event.key(), previous, supersededAt);
      }
      if (batch.sizeBytes() >= MAX_COPIED_BYTES / 2) {
        backend.write(batch);
        onBatchWritten.accept(batch.sizeBytes());
        batch.clear();
      }
    }
  }

  /**
   * Writes the events, their separated values and the versions that they supersede.
   *
   * @param changed the versions of the keys in {@code events}
   * @param splitsRevision whether another batch has events of one of these revisions
   */
  public void writeEvents(
      List<WriteEvent> events, Map<ByteString, VersionChain> changed, boolean splitsRevision) {
    KeyCountDeltas deltas =
        new KeyCountDeltas(
            (key, value) -> {
              keySetChanged = true;
              batch.put(ColumnFamily.COUNT, key, value);
            });
    for (WriteEvent event : events) {
      VersionedValue version = event.version();
      deltas.record(
          version.modRevision(), event.key(), event.previous() != null, !version.tombstone());
      VersionedValue previous = event.previous();
      if (splitsRevision) {
        // Give each key its own row, which a later change of the key in this revision replaces.
        if ((previous == null) == version.tombstone()) {
          batch.delete(
              ColumnFamily.COUNT,
              CountKeyCodec.rollupKey(0, version.modRevision(), event.key().toByteArray()));
        }
        deltas.finish();
      }
      if (previous != null && event.supersedes() && previous.modRevision() > historyWrittenUpTo) {
        putHistoryRow(event.key(), previous, version.modRevision());
      }
      // A version that is replaced within its revision is never superseded, so compaction would not
      // find its row in values. Its value stays in the event.
      boolean separated =
          version.separated()
              && Objects.requireNonNull(changed.get(event.key())).isLastInRevision(version);
      if (separated) {
        batch.put(ColumnFamily.VALUES, version.revisionKey(), version.value());
      }
      putEventRow(event, separated);
    }
    deltas.finish();
  }

  /**
   * Writes events like {@link #writeEvents}, for deletions of distinct stored keys in ascending
   * order.
   */
  void writeSortedDeletions(List<WriteEvent> deletions) {
    CountRollupRowWriter counts =
        new CountRollupRowWriter(0, (key, row) -> batch.put(ColumnFamily.COUNT, key, row));
    for (WriteEvent event : deletions) {
      long revision = event.version().modRevision();
      counts.add(revision, event.key().toByteArray(), -1);
      putHistoryRow(event.key(), Objects.requireNonNull(event.previous()), revision);
      putEventRow(event, false);
    }
    counts.finish();
  }

  public void writeLatestVersions(Iterable<Map.Entry<ByteString, VersionChain>> changed) {
    for (Map.Entry<ByteString, VersionChain> entry : changed) {
      ByteString key = entry.getKey();
      byte[] rowKey = key.toByteArray();
      VersionedValue base = entry.getValue().base();
      VersionedValue newest = entry.getValue().newest();
      if (base != null) {
        addedBytes -= latestVersionBytes(key, base);
        addedKeyWeight -= LongKeyCounter.weight(key);
      }
      if (newest != null) {
        addedBytes += latestVersionBytes(key, newest);
        addedKeyWeight += LongKeyCounter.weight(key);
        byte[] row = new byte[newest.latestRowBytes()];
        newest.encodeLatestRow(row, 0);
        batch.put(ColumnFamily.LATEST, rowKey, row);
        backend.fileBoundaries().onWrite(key.size());
        if (base == null) {
          batch.put(ColumnFamily.KEYS, rowKey, ByteString.EMPTY);
        }
      } else if (base != null) {
        batch.delete(ColumnFamily.LATEST, rowKey);
        batch.delete(ColumnFamily.KEYS, rowKey);
      }
    }
  }

  /**
   * Updates the stored per-range key counts for the keys that were created or deleted.
   *
   * @param changed must be in ascending key order
   */
  public void writeCounts(
      CountBucketWriter buckets, Iterable<Map.Entry<ByteString, VersionChain>> changed) {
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
  }

  public void tableDelete(byte[] tableKey) {
    batch.delete(ColumnFamily.SYSTEM, tableKey);
  }

  /** Writes all rows and the new state atomically, and returns the batch size in bytes. */
  public long write(StoreState state) {
    batch.put(ColumnFamily.META, StoreState.key(), state.encode());
    backend.longKeys().write(batch, addedKeyWeight);
    long bytes = batch.sizeBytes();
    batch.clear();
    return bytes;
  }

  private void putHistoryRow(ByteString key, VersionedValue previous, long supersededAt) {
    int valueBytes = previous.separated() ? Integer.BYTES : previous.valueBytes();
    ByteBuffer row =
        ByteBuffer.allocate(VersionedValue.HISTORY_HEADER_BYTES + valueBytes)
            .putInt(previous.flaggedSub())
            .putLong(previous.createRevision())
            .putLong(previous.version())
            .putLong(previous.lease())
            .putLong(supersededAt);
    if (previous.separated()) {
      row.putInt(previous.valueBytes());
    } else {
      (previous.isValueLoaded() ? previous.value() : readStoredValue(key)).copyTo(row);
    }
    batch.put(ColumnFamily.HISTORY, KeyCodec.historyKey(key, previous.modRevision()), row.array());
  }

  /** Reads the value of the key's committed version. */
  private ByteString readStoredValue(ByteString key) {
    byte[] row = backend.get(ColumnFamily.LATEST, key.toByteArray());
    if (row == null) {
      throw new StorageException("the version that the transaction supersedes is missing");
    }
    return VersionedValue.decodeLatestRow(row).value();
  }

  private void putEventRow(WriteEvent event, boolean separated) {
    VersionedValue version = event.version();
    VersionedValue previous = event.previous();
    int prevValueSub =
        event.supersedes() && previous != null && previous.separated() ? previous.sub() : -1;
    int flags =
        (version.tombstone() ? RevisionRow.TOMBSTONE : 0)
            | (event.supersedes() ? RevisionRow.SUPERSEDES : 0)
            | (separated ? RevisionRow.SEPARATED : 0)
            | (prevValueSub >= 0 ? RevisionRow.SUPERSEDES_SEPARATED : 0);
    int bytes =
        RevisionRow.HEADER_BYTES
            + event.key().size()
            + (prevValueSub >= 0 ? Integer.BYTES : 0)
            + (separated ? Integer.BYTES : version.valueBytes());
    ByteBuffer row =
        ByteBuffer.allocate(bytes)
            .put((byte) flags)
            .putLong(version.createRevision())
            .putLong(version.version())
            .putLong(version.lease())
            .putLong(previous == null ? 0 : previous.modRevision())
            .putInt(previous == null ? 0 : previous.historyRowBytes(event.key()))
            .putInt(event.key().size());
    event.key().copyTo(row);
    if (prevValueSub >= 0) {
      row.putInt(prevValueSub);
    }
    if (separated) {
      row.putInt(version.valueBytes());
    } else {
      version.value().copyTo(row);
    }
    batch.put(ColumnFamily.EVENTS, version.revisionKey(), row.array());
    addedBytes += RevisionRow.accountedBytes(event.key().size());
    if (previous != null && event.supersedes()) {
      addedBytes += previous.historyRowBytes(event.key());
      addedKeyWeight += LongKeyCounter.weight(event.key());
    }
  }

  private static long latestVersionBytes(ByteString key, VersionedValue version) {
    return 2L * key.size() + VersionedValue.LATEST_HEADER_BYTES + version.valueBytes();
  }
}
