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
import io.tidemark.mvcc.upgrade.StorageFormat;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/**
 * Fills a new store with the records of another one.
 *
 * <p>The records come as {@link BackupCursor} gives them, ascending; more of them than it gives is
 * fine: what the compact revision makes unreadable is left out. One thread. Blocks on the disk. The
 * store is complete and durable after {@link #finish}; without it the directory is of no use.
 */
public final class BulkLoader implements AutoCloseable {
  private static final int CHUNK_ROWS = 1_000;
  private static final long CHUNK_BYTES = 4L * 1024 * 1024;

  /** Hears which lease a key has, so that who keeps an index of that can write its rows. */
  @FunctionalInterface
  public interface LeaseListener {
    /** The key goes from one lease to another; 0 stands for none. */
    void moved(BulkLoader load, ByteString key, long from, long to);
  }

  private record SystemTableRow(byte[] key, @Nullable ByteString value) {}

  private final RocksDbBackend engine;
  private final CountBucketWriter buckets;
  private final RecentWriteCache latest = new RecentWriteCache();
  private final SerializedWriteBatch batch = new SerializedWriteBatch(4096);
  private final LeaseListener leases;
  private final List<SystemTableRow> tableRows = new ArrayList<>();
  private final ReadOptions options = new ReadOptions();
  private final List<StoredRecord> chunk = new ArrayList<>();
  private long chunkBytes;
  private StoreState state;
  private int lastSub = -1;
  private boolean closed;

  private BulkLoader(RocksDbBackend engine, long compactRevision, LeaseListener leases) {
    this.engine = engine;
    this.buckets = new CountBucketWriter(engine);
    this.leases = leases;
    this.state = new StoreState(0, -1, 0, compactRevision, 0);
  }

  /**
   * A load into {@code directory}, which must be empty or absent.
   *
   * @param compactRevision oldest revision that will be readable; -1 for all
   * @param leases told on the loading thread while a record is added or the load is finished
   */
  public static BulkLoader into(
      Path directory, MvccLimits limits, long compactRevision, LeaseListener leases) {
    return into(directory, limits, compactRevision, leases, CountIndexConfig.DEFAULT);
  }

  /** For tests. */
  static BulkLoader into(
      Path directory,
      MvccLimits limits,
      long compactRevision,
      LeaseListener leases,
      CountIndexConfig shape) {
    RocksDbBackend engine = RocksDbBackend.open(directory, limits, shape);
    try {
      StorageFormat.check(engine, directory);
      return new BulkLoader(engine, compactRevision, leases);
    } catch (RuntimeException e) {
      engine.release();
      throw e;
    }
  }

  /**
   * Adds a record.
   *
   * @throws IllegalArgumentException if it doesn't come after the one before
   */
  public void add(StoredRecord record) {
    long newest = chunk.isEmpty() ? state.revision() : chunk.get(chunk.size() - 1).main();
    boolean next = record.main() > newest || (record.main() == newest && record.sub() > lastSub);
    if (!next || record.main() <= 0 || record.sub() < 0) {
      throw new IllegalArgumentException(
          "record %d/%d comes after %d/%d".formatted(record.main(), record.sub(), newest, lastSub));
    }
    // Whole revisions only: a key may change twice in one.
    if (record.main() > newest && (chunk.size() >= CHUNK_ROWS || chunkBytes >= CHUNK_BYTES)) {
      writeChunk();
    }
    chunk.add(record);
    chunkBytes += record.pair().getKey().size() + record.pair().getValue().size();
    lastSub = record.sub();
  }

  /** Writes a row of a system table. */
  public void table(SystemTable table, ByteString key, ByteString value) {
    tableRow(new SystemTableRow(KeyCodec.tableKey(table, key), value));
  }

  /** Removes a row of a system table. */
  public void tableDelete(SystemTable table, ByteString key) {
    tableRow(new SystemTableRow(KeyCodec.tableKey(table, key), null));
  }

  private void tableRow(SystemTableRow row) {
    tableRows.add(row);
    if (tableRows.size() >= CHUNK_ROWS) {
      TxnBatchWriter rows = new TxnBatchWriter(engine, batch);
      writeTables(rows);
      rows.write(state);
    }
  }

  private void writeTables(TxnBatchWriter rows) {
    for (SystemTableRow row : tableRows) {
      if (row.value() == null) {
        rows.tableDelete(row.key());
      } else {
        rows.table(row.key(), row.value());
      }
    }
    tableRows.clear();
  }

  /**
   * Completes the store and brings it to disk.
   *
   * @param revision the store's revision, at least that of every record
   * @param applied the position of the log that the store stands for
   */
  public void finish(long revision, AppliedPosition applied) {
    writeChunk();
    if (revision < state.revision() || revision < state.compactRevision()) {
      throw new IllegalArgumentException("revision " + revision + " is older than what is there");
    }
    state =
        new StoreState(
            applied.term(),
            applied.index(),
            revision,
            state.compactRevision(),
            state.writtenBytes());
    TxnBatchWriter rows = new TxnBatchWriter(engine, batch);
    writeTables(rows);
    if (state.compactRevision() > 0) {
      rows.sweep(CompactionState.before(state.compactRevision()));
    }
    rows.write(state);
    engine.flush();
  }

  private void writeChunk() {
    if (chunk.isEmpty()) {
      return;
    }
    KeyOverlay keys = new KeyOverlay(new StoreReader(engine, null, options, state), latest);
    keys.prefetch(chunk.stream().map(record -> record.pair().getKey()).toList());
    List<WriteEvent> events = new ArrayList<>(chunk.size());
    for (StoredRecord record : chunk) {
      apply(record, keys, events);
    }
    keys.changed().forEach(this::tellLease);
    TxnBatchWriter rows = new TxnBatchWriter(engine, batch);
    rows.events(events);
    rows.newest(keys.changed());
    rows.counts(buckets, keys.changed());
    keys.changed().forEach((key, chain) -> settle(key, chain, rows));
    writeTables(rows);
    state =
        new StoreState(
            0,
            -1,
            chunk.get(chunk.size() - 1).main(),
            state.compactRevision(),
            state.writtenBytes() + rows.addedBytes());
    rows.write(state);
    latest.written(keys.changed());
    chunk.clear();
    chunkBytes = 0;
  }

  private void settle(ByteString key, VersionChain chain, TxnBatchWriter rows) {
    long before = settledMain(chain.base());
    long after = settledMain(chain.visibleAt(state.compactRevision()));
    if (before == after) {
      return;
    }
    if (before > 0) {
      rows.unsettled(key, before);
    }
    if (after > 0) {
      rows.settled(key, after);
    }
  }

  /** Of a version that has no row in {@code rev}; else 0. */
  private long settledMain(@Nullable VersionedValue version) {
    return version == null || version.mod() >= state.compactRevision() ? 0 : version.mod();
  }

  private void tellLease(ByteString key, VersionChain chain) {
    long from = lease(chain.base());
    long to = lease(chain.newest());
    if (from != to) {
      leases.moved(this, key, from, to);
    }
  }

  private static long lease(@Nullable VersionedValue version) {
    return version == null ? 0 : version.lease();
  }

  private void apply(StoredRecord record, KeyOverlay keys, List<WriteEvent> events) {
    ByteString key = record.pair().getKey();
    VersionChain chain = keys.chain(key);
    VersionedValue version = version(record);
    long compacted = state.compactRevision();
    if (version.mod() >= compacted) {
      // What the compact revision itself replaced, nobody can read.
      VersionedValue old = version.mod() > compacted ? chain.visibleAt(version.mod() - 1) : null;
      boolean supersedes = old != null && !chain.changedIn(version.mod());
      events.add(new WriteEvent(key, version, old, supersedes));
    }
    keys.add(key, chain, version);
  }

  private static VersionedValue version(StoredRecord record) {
    KeyValue pair = record.pair();
    return record.tombstone()
        ? VersionedValue.deleted(record.main(), record.sub())
        : new VersionedValue(
            record.main(),
            record.sub(),
            pair.getCreateRevision(),
            pair.getVersion(),
            pair.getLease(),
            pair.getValue(),
            false);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      options.close();
      engine.release();
    }
  }
}
