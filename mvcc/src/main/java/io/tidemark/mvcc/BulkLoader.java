package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.count.CountBucketWriter;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.CompactionState;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import io.tidemark.mvcc.txn.KeyOverlay;
import io.tidemark.mvcc.txn.RecentWriteCache;
import io.tidemark.mvcc.txn.TxnBatchWriter;
import io.tidemark.mvcc.txn.WriteEvent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/**
 * Builds a new store from the records of a backup.
 *
 * <p>Records must be added in ascending revision order, as {@link BackupCursor} returns them.
 * Records that the compact revision makes unreadable are accepted and dropped. The store is
 * complete and durable only after {@link #finish}; without that call the directory is unusable.
 *
 * <p>Not thread-safe. Blocks on disk I/O.
 */
public final class BulkLoader implements AutoCloseable {
  private static final int CHUNK_ROWS = 1_000;
  private static final long CHUNK_BYTES = 4L * 1024 * 1024;

  /** Receives changes of a key's lease, so that the caller can maintain its lease index. */
  @FunctionalInterface
  public interface LeaseListener {
    /** Called when a key moves from one lease to another; 0 means no lease. */
    void onLeaseChanged(BulkLoader loader, ByteString key, long from, long to);
  }

  private record SystemTableRow(byte[] key, @Nullable ByteString value) {}

  private final RocksDbBackend backend;
  private final CountBucketWriter bucketWriter;
  private final RecentWriteCache recentWrites = new RecentWriteCache();
  private final SerializedWriteBatch batch = new SerializedWriteBatch(4096);
  private final LeaseListener leaseListener;
  private final List<SystemTableRow> tableRows = new ArrayList<>();
  private final ReadOptions options = new ReadOptions();
  private final List<StoredRecord> chunk = new ArrayList<>();
  private long chunkBytes;
  private StoreState state;
  private int lastSub = -1;
  private boolean closed;

  private BulkLoader(RocksDbBackend backend, long compactRevision, LeaseListener leaseListener) {
    this.backend = backend;
    this.bucketWriter = new CountBucketWriter(backend);
    this.leaseListener = leaseListener;
    this.state = new StoreState(0, -1, 0, compactRevision, 0);
  }

  /**
   * Creates a loader for {@code directory}, which must be empty or absent.
   *
   * @param compactRevision the oldest readable revision of the new store, or -1 if it is not
   *     compacted
   * @param leaseListener called on the loading thread, from {@link #add} and {@link #finish}
   */
  public static BulkLoader create(
      Path directory, MvccLimits limits, long compactRevision, LeaseListener leaseListener) {
    return create(directory, limits, compactRevision, leaseListener, CountIndexConfig.DEFAULT);
  }

  /** Visible for testing. */
  static BulkLoader create(
      Path directory,
      MvccLimits limits,
      long compactRevision,
      LeaseListener leaseListener,
      CountIndexConfig indexConfig) {
    RocksDbBackend backend = RocksDbBackend.open(directory, limits, indexConfig);
    try {
      return new BulkLoader(backend, compactRevision, leaseListener);
    } catch (RuntimeException e) {
      backend.release();
      throw e;
    }
  }

  /**
   * Adds a record.
   *
   * @throws IllegalArgumentException if its revision is not greater than that of the previous
   *     record
   */
  public void add(StoredRecord record) {
    long newest = chunk.isEmpty() ? state.revision() : chunk.get(chunk.size() - 1).main();
    boolean next = record.main() > newest || (record.main() == newest && record.sub() > lastSub);
    if (!next || record.main() <= 0 || record.sub() < 0) {
      throw new IllegalArgumentException(
          "record %d/%d is out of order: the previous record is %d/%d"
              .formatted(record.main(), record.sub(), newest, lastSub));
    }
    // Write the buffered records only between revisions: a key can change twice in one revision,
    // and both changes must be in the same write batch.
    if (record.main() > newest && (chunk.size() >= CHUNK_ROWS || chunkBytes >= CHUNK_BYTES)) {
      writeChunk();
    }
    chunk.add(record);
    chunkBytes += record.kv().getKey().size() + record.kv().getValue().size();
    lastSub = record.sub();
  }

  /** Returns the oldest readable revision of the new store, or -1 if it is not compacted. */
  public long compactRevision() {
    return state.compactRevision();
  }

  public void tablePut(SystemTable table, ByteString key, ByteString value) {
    addTableRow(new SystemTableRow(KeyCodec.tableKey(table, key), value));
  }

  public void tableDelete(SystemTable table, ByteString key) {
    addTableRow(new SystemTableRow(KeyCodec.tableKey(table, key), null));
  }

  private void addTableRow(SystemTableRow row) {
    tableRows.add(row);
    if (tableRows.size() >= CHUNK_ROWS) {
      TxnBatchWriter writer = new TxnBatchWriter(backend, batch);
      writeTables(writer);
      writer.write(state);
    }
  }

  private void writeTables(TxnBatchWriter writer) {
    for (SystemTableRow row : tableRows) {
      if (row.value() == null) {
        writer.tableDelete(row.key());
      } else {
        writer.tablePut(row.key(), row.value());
      }
    }
    tableRows.clear();
  }

  /**
   * Writes the remaining records and the store's state, and flushes them to disk.
   *
   * @param revision the store's current revision, at least that of every record
   * @param applied the Raft term and index to record as applied
   */
  public void finish(long revision, AppliedPosition applied) {
    writeChunk();
    if (revision < state.revision() || revision < state.compactRevision()) {
      throw new IllegalArgumentException(
          "revision " + revision + " is below the last record or the compact revision");
    }
    state =
        new StoreState(
            applied.term(),
            applied.index(),
            revision,
            state.compactRevision(),
            state.writtenBytes());
    TxnBatchWriter writer = new TxnBatchWriter(backend, batch);
    writeTables(writer);
    if (state.compactRevision() > 0) {
      writer.putCompactionState(CompactionState.forBulkLoad(state.compactRevision()));
    }
    writer.write(state);
    backend.flush();
  }

  private void writeChunk() {
    if (chunk.isEmpty()) {
      return;
    }
    KeyOverlay keys = new KeyOverlay(new StoreReader(backend, null, options, state), recentWrites);
    keys.prefetch(chunk.stream().map(record -> record.kv().getKey()).toList());
    List<WriteEvent> events = new ArrayList<>(chunk.size());
    for (StoredRecord record : chunk) {
      apply(record, keys, events);
    }
    keys.changed().forEach(this::notifyLeaseListener);
    TxnBatchWriter writer = new TxnBatchWriter(backend, batch);
    writer.writeEvents(events, keys.changed());
    writer.writeLatestVersions(keys.changed().entrySet());
    writer.writeCounts(bucketWriter, keys.changed().entrySet());
    keys.changed().forEach((key, chain) -> updateRetained(key, chain, writer));
    writeTables(writer);
    state =
        new StoreState(
            0,
            -1,
            chunk.get(chunk.size() - 1).main(),
            state.compactRevision(),
            state.writtenBytes() + writer.addedBytes());
    writer.write(state);
    recentWrites.update(keys.changed());
    chunk.clear();
    chunkBytes = 0;
  }

  private void updateRetained(ByteString key, VersionChain chain, TxnBatchWriter writer) {
    long before = retainedRevision(chain.base());
    long after = retainedRevision(chain.visibleAt(state.compactRevision()));
    if (before == after) {
      return;
    }
    if (before > 0) {
      writer.deleteRetained(key, before);
    }
    if (after > 0) {
      writer.putRetained(key, after);
    }
  }

  /**
   * Returns the revision under which the {@code retained} column family must list this version: its
   * mod revision if that is below the compact revision, and otherwise 0 for not listed.
   */
  private long retainedRevision(@Nullable VersionedValue version) {
    return version == null || version.modRevision() >= state.compactRevision()
        ? 0
        : version.modRevision();
  }

  private void notifyLeaseListener(ByteString key, VersionChain chain) {
    long from = lease(chain.base());
    long to = lease(chain.newest());
    if (from != to) {
      leaseListener.onLeaseChanged(this, key, from, to);
    }
  }

  private static long lease(@Nullable VersionedValue version) {
    return version == null ? 0 : version.lease();
  }

  private void apply(StoredRecord record, KeyOverlay keys, List<WriteEvent> events) {
    ByteString key = record.kv().getKey();
    VersionChain chain = keys.chain(key);
    VersionedValue version = toVersion(record);
    long compacted = state.compactRevision();
    if (version.modRevision() >= compacted) {
      // A version that was superseded at the compact revision is no longer readable.
      VersionedValue old =
          version.modRevision() > compacted ? chain.visibleAt(version.modRevision() - 1) : null;
      boolean supersedes = old != null && !chain.isChangedAt(version.modRevision());
      events.add(new WriteEvent(key, version, old, supersedes));
    }
    keys.add(key, chain, version);
  }

  private static VersionedValue toVersion(StoredRecord record) {
    KeyValue kv = record.kv();
    return record.tombstone()
        ? VersionedValue.newTombstone(record.main(), record.sub())
        : new VersionedValue(
            record.main(),
            record.sub(),
            kv.getCreateRevision(),
            kv.getVersion(),
            kv.getLease(),
            kv.getValue(),
            false);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      options.close();
      backend.release();
    }
  }
}
