package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.count.CountBucketWriter;
import io.tidemark.mvcc.model.LeaseAttachments;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Deletes the keys that a large deletion recorded only as {@link DeferredDeletion}s, in write
 * batches of bounded size. Like physical compaction, it carries out work that an entry has already
 * committed, and each batch records the progress, so the work resumes after a crash or in a
 * checkpoint. Unlike physical compaction, it must finish before the revision is read or the next
 * entry is applied.
 *
 * <p>Runs on the apply thread, or on the thread that opens the store.
 */
public final class DeferredDeletionRunner {
  private final RocksDbBackend backend;
  private final CountBucketWriter bucketWriter;
  private final RecentWriteCache recentWrites;
  private final long maxBatchBytes;

  /**
   * Creates a runner.
   *
   * @param maxBatchBytes the heap limit for one batch; a batch always holds at least one key
   */
  public DeferredDeletionRunner(
      RocksDbBackend backend,
      CountBucketWriter bucketWriter,
      RecentWriteCache recentWrites,
      long maxBatchBytes) {
    this.backend = backend;
    this.bucketWriter = bucketWriter;
    this.recentWrites = recentWrites;
    this.maxBatchBytes = maxBatchBytes;
  }

  /**
   * Finishes all deferred deletions.
   *
   * @param committed the store's current state
   * @param onBatchWritten receives the size in bytes of each batch; may block to apply backpressure
   * @return the new state, which differs only in {@code writtenBytes}
   */
  public StoreState run(StoreState committed, LongConsumer onBatchWritten) {
    StoreState state = committed;
    byte[] from = DeferredDeletion.ROW_PREFIX.toByteArray();
    byte[] end = KeyCodec.prefixEnd(from);
    while (true) {
      DeferredDeletion deletion;
      try (RowIterator rows = backend.newIterator(ColumnFamily.META, null, from, end, false)) {
        if (!rows.isValid()) {
          return state;
        }
        from = rows.key();
        deletion = DeferredDeletion.decode(from, rows.value());
      }
      TxnBatchWriter writer = new TxnBatchWriter(backend);
      deleteNextKeys(deletion, state.revision(), writer);
      state =
          new StoreState(
              state.term(),
              state.index(),
              state.revision(),
              state.compactRevision(),
              state.writtenBytes() + writer.addedBytes());
      onBatchWritten.accept(writer.write(state));
    }
  }

  private void deleteNextKeys(DeferredDeletion deletion, long revision, TxnBatchWriter writer) {
    List<VersionChain> deleted = new ArrayList<>();
    List<WriteEvent> events = new ArrayList<>();
    boolean byLease = deletion.lease() != 0;
    long bytes = 0;
    try (RowIterator rows = openKeys(deletion)) {
      // A step past the last key could pass any number of tombstones.
      for (boolean first = true;
          events.size() < deletion.count() && bytes < maxBatchBytes;
          first = false) {
        if (!first) {
          rows.next();
        }
        if (!rows.isValid()) {
          throw new StorageException("a key of a deferred deletion is missing");
        }
        byte[] rowKey = rows.key();
        ByteString key = UnsafeByteOperations.unsafeWrap(rowKey);
        key = byLease ? LeaseAttachments.attachedKey(KeyCodec.tableRowKey(key)) : key;
        VersionedValue old =
            byLease ? findAttached(key) : VersionedValue.decodeLatestRow(rows.smallValue());
        if (old.modRevision() == revision) {
          // Keep this key: the same transaction deleted it and then put it again.
          continue;
        }
        VersionedValue tombstone =
            VersionedValue.newTombstone(revision, deletion.sub() + events.size());
        VersionChain chain = new VersionChain(key, old);
        chain.add(tombstone);
        deleted.add(chain);
        recentWrites.update(chain);
        WriteEvent event = new WriteEvent(key, tombstone, old, true, null);
        events.add(event);
        bytes += event.supersededBytes() - old.valueBytes() + old.value().size();
        if (old.lease() != 0) {
          writer.tableDelete(byLease ? rowKey : attachmentRow(old.lease(), key));
        }
      }
    }
    writer.writeEvents(events);
    writer.writeLatestVersions(deleted);
    writer.writeCounts(bucketWriter, deleted);
    writer.writeDeferredDeletion(
        new DeferredDeletion(
            events.get(events.size() - 1).key(),
            deletion.lease(),
            deletion.sub() + events.size(),
            deletion.count() - events.size()));
  }

  private VersionedValue findAttached(ByteString key) {
    VersionedValue cached = recentWrites.get(key);
    if (cached != null) {
      return cached;
    }
    byte[] row = backend.get(ColumnFamily.KEYS, key.toByteArray());
    if (row == null) {
      throw new StorageException("a key that is attached to a lease is missing");
    }
    return VersionedValue.decodeLatestRow(row);
  }

  private RowIterator openKeys(DeferredDeletion deletion) {
    long lease = deletion.lease();
    if (lease == 0) {
      return backend.newIterator(
          ColumnFamily.KEYS, null, deletion.from().toByteArray(), null, false);
    }
    byte[] end = KeyCodec.prefixEnd(attachmentRow(lease, ByteString.EMPTY));
    return backend.newIterator(
        ColumnFamily.SYSTEM, null, attachmentRow(lease, deletion.from()), end, false);
  }

  private static byte[] attachmentRow(long lease, ByteString key) {
    return KeyCodec.tableKey(SystemTable.LEASE_KEY, LeaseAttachments.encode(lease, key));
  }
}
