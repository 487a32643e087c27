package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.schema.CountIndexConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * Builds a new store from the records of a backup. It writes them through {@link WriteTxn}s of
 * bounded size, however large a revision is, and then compacts the store as a member would.
 *
 * <p>Records must be added in ascending revision order, as {@link BackupCursor} returns them. The
 * store is complete and durable only after {@link #finish}; without that call the directory is
 * unusable.
 *
 * <p>Not thread-safe. Blocks on disk I/O, and throws {@link StorageException} if it fails.
 */
public final class BulkLoader implements AutoCloseable {
  /** From this estimated size on, a transaction ends with the current revision. */
  private static final long TXN_BYTES = 1 << 20;

  /** From this multiple of {@link #TXN_BYTES} on, it ends within the revision. */
  private static final int SPLIT_FACTOR = 4;

  private static final int ROW_OVERHEAD_BYTES = 512;

  /** The number of rows that contain the key of a change. */
  private static final int KEY_COPIES = 5;

  private final MvccStore store;
  private final long compactRevision;
  private final long txnBytes;
  private final List<StoredRecord> records = new ArrayList<>();
  private WriteTxn txn;
  private long bytes;
  private long lastMain;
  private int lastSub = -1;

  /** Visible for testing. */
  BulkLoader(
      Path directory,
      MvccLimits limits,
      long compactRevision,
      CountIndexConfig indexConfig,
      long txnBytes) {
    this.store = MvccStore.openForLoad(directory, limits, indexConfig);
    this.compactRevision = compactRevision;
    this.txnBytes = txnBytes;
    this.txn = store.beginLoad();
  }

  /**
   * Creates a loader for {@code directory}, which must be empty or absent.
   *
   * @param compactRevision the oldest readable revision of the new store, or -1 if it is not
   *     compacted
   */
  public static BulkLoader create(Path directory, MvccLimits limits, long compactRevision) {
    return new BulkLoader(directory, limits, compactRevision, CountIndexConfig.DEFAULT, TXN_BYTES);
  }

  /**
   * Adds a record, and attaches its key to its lease.
   *
   * @throws IllegalArgumentException if its revision is not greater than that of the previous
   *     record
   */
  public void add(StoredRecord record) {
    boolean sameRevision = record.main() == lastMain;
    boolean next = record.main() > lastMain || (sameRevision && record.sub() > lastSub);
    if (!next || record.main() <= 0 || record.sub() < 0) {
      throw new IllegalArgumentException(
          "record %d/%d is out of order: the previous record is %d/%d"
              .formatted(record.main(), record.sub(), lastMain, lastSub));
    }
    if (bytes >= (sameRevision ? SPLIT_FACTOR * txnBytes : txnBytes)) {
      commit();
    }
    records.add(record);
    bytes += estimateBytes(record.kv().getKey(), record.kv().getValue());
    lastMain = record.main();
    lastSub = record.sub();
  }

  /** Returns the oldest readable revision of the new store, or -1 if it is not compacted. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Adds a row of a system table. Must not be called between two records of one revision. */
  public void tablePut(SystemTable table, ByteString key, ByteString value) {
    txn.tablePut(table, key, value);
    bytes += estimateBytes(key, value);
    if (bytes >= txnBytes) {
      commit();
    }
  }

  /**
   * Writes the remaining records, compacts the store and flushes it to disk.
   *
   * @param revision the store's current revision, at least that of every record
   * @param applied the Raft term and index to record as applied
   */
  public void finish(long revision, LogPosition applied) {
    if (revision < lastMain || revision < compactRevision) {
      throw new IllegalArgumentException(
          "revision " + revision + " is below the last record or the compact revision");
    }
    commit();
    txn.skipTo(revision);
    if (compactRevision >= 0) {
      txn.compact(compactRevision);
    }
    txn.commit();
    try {
      store.defragment().join();
    } catch (CompletionException e) {
      throw new StorageException("failed to compact the restored store: " + e.getMessage(), e);
    }
    store.advance(applied.term(), applied.index());
    store.close();
  }

  private void commit() {
    txn.load(records);
    txn.commit();
    txn = store.beginLoad();
    records.clear();
    bytes = 0;
  }

  private static long estimateBytes(ByteString key, ByteString value) {
    return ROW_OVERHEAD_BYTES + (long) KEY_COPIES * key.size() + value.size();
  }

  @Override
  public void close() {
    store.closeWithoutFlush();
  }
}
