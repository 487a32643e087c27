package io.tidemark.mvcc.rocksdb;

import com.google.protobuf.ByteString;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.io.Volumes;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.StorageStats;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.StoreState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.TickerType;
import org.rocksdb.WriteOptions;

/**
 * An open RocksDB instance and its column families; the counterpart of etcd's {@code backend}. All
 * writes and flushes go through this class.
 *
 * <p>It is reference-counted and closes the native objects with the last reference, so that a view
 * that outlives the store never touches freed memory. Thread-safe.
 */
public final class RocksDbBackend {
  /** Growing would copy the batch, whereas pages that are never written take no memory. */
  private static final int APPLY_BATCH_RESERVED_BYTES = 64 << 20;

  /** Stepping over more entries costs more than a seek. */
  private static final int MAX_SKIPPED_ENTRIES = 32;

  private static final List<TickerType> ROW_TICKERS =
      List.of(
          TickerType.NUMBER_KEYS_READ,
          TickerType.NUMBER_DB_SEEK,
          TickerType.NUMBER_DB_NEXT,
          TickerType.NUMBER_DB_PREV,
          TickerType.NUMBER_ITER_SKIP);

  private final RocksDbOptions options;
  private final CountIndexConfig indexConfig;
  final RocksDB db;
  private final FileBoundaries fileBoundaries;
  private final LongKeyCounter longKeys;

  private final Map<ColumnFamily, ColumnFamilyHandle> handles;
  private final RowBatch applyBatch = new RowBatch(this, APPLY_BATCH_RESERVED_BYTES);
  private final WriteOptions writeOptions;
  private final ReadOptions readOptions;
  private final FlushOptions flushOptions;
  private final FlushOptions stallingFlushOptions;
  private final AtomicInteger refCount = new AtomicInteger(1);
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final TombstoneIndex tombstones =
      new TombstoneIndex(this, ColumnFamily.KEYS, new byte[0]);
  private final TombstoneIndex attachmentTombstones =
      new TombstoneIndex(
          this, ColumnFamily.SYSTEM, KeyCodec.tableKey(SystemTable.LEASE_KEY, ByteString.EMPTY));

  /** The size of the column family that {@link #compactRange} is compacting, or 0. */
  private volatile long manualCompactionBytes;

  private RocksDbBackend(
      RocksDbOptions options,
      CountIndexConfig indexConfig,
      RocksDB db,
      Map<ColumnFamily, ColumnFamilyHandle> handles) {
    this.options = options;
    this.indexConfig = indexConfig;
    this.db = db;
    this.handles = handles;
    this.fileBoundaries = new FileBoundaries(this);
    this.longKeys = new LongKeyCounter(this, options.fileBytes(ColumnFamily.KEYS));
    this.writeOptions = new WriteOptions().setDisableWAL(true);
    this.readOptions = new ReadOptions();
    this.flushOptions = new FlushOptions().setWaitForFlush(true);
    this.stallingFlushOptions = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true);
  }

  /**
   * Opens or creates the database with one reference, which the caller owns.
   *
   * @param autoCompaction if false, auto-compaction is disabled until {@link #enableAutoCompaction}
   * @throws StorageException if the database cannot be opened, or has another format version
   */
  public static RocksDbBackend open(
      Path directory, MvccLimits limits, CountIndexConfig indexConfig, boolean autoCompaction) {
    RocksDbOptions options =
        RocksDbOptions.create(limits, Volumes.sizeBytes(directory), autoCompaction);
    RocksDbBackend backend;
    boolean isNew;
    try {
      if (Files.notExists(directory)) {
        // RocksDB fsyncs its directory, but not the entry for it.
        DurableFiles.fsyncDirectory(Files.createDirectories(directory).resolve(".."));
      }
      isNew = !StoreMetadata.checkFormat(directory);
      List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
      for (ColumnFamily family : ColumnFamily.values()) {
        descriptors.add(
            new ColumnFamilyDescriptor(family.nameBytes(), options.forColumnFamily(family)));
      }
      List<ColumnFamilyHandle> opened = new ArrayList<>();
      RocksDB db = RocksDB.open(options.db(), directory.toString(), descriptors, opened);
      Map<ColumnFamily, ColumnFamilyHandle> handles = new EnumMap<>(ColumnFamily.class);
      for (ColumnFamily family : ColumnFamily.values()) {
        handles.put(family, opened.get(handles.size()));
      }
      backend = new RocksDbBackend(options, indexConfig, db, handles);
    } catch (RocksDBException | IOException e) {
      options.close();
      throw openFailure(directory.toString(), e);
    } catch (StorageException e) {
      options.close();
      throw e;
    }
    if (isNew) {
      backend.writeFormatVersion();
    } else {
      backend.checkSstFilesExist();
    }
    return backend;
  }

  /** RocksDB opens only the first few files at once, and would miss another one much later. */
  private void checkSstFilesExist() {
    try {
      db.disableFileDeletions();
      for (String name : db.getLiveFiles(false).files) {
        Path file = Path.of(db.getName(), name);
        if (name.endsWith(".sst") && Files.notExists(file)) {
          throw new RocksDBException("No such file or directory: " + file);
        }
      }
      db.enableFileDeletions();
    } catch (RocksDBException e) {
      String directory = db.getName();
      release();
      throw openFailure(directory, e);
    }
  }

  private static StorageException openFailure(String directory, Exception cause) {
    return new StorageException(
        "failed to open the store in " + directory + ": " + cause.getMessage(), cause);
  }

  private void writeFormatVersion() {
    try {
      db.put(writeOptions, StoreMetadata.FORMAT_KEY, StoreMetadata.FORMAT);
    } catch (RocksDBException e) {
      release();
      throw storageException("write", e);
    }
  }

  List<ColumnFamilyHandle> handleList() {
    return List.copyOf(handles.values());
  }

  /** Acquires a reference, or returns false if the database is already closed. */
  public boolean retain() {
    return refCount.getAndUpdate(count -> count > 0 ? count + 1 : count) > 0;
  }

  /** Releases a reference. The last release closes the database. */
  public void release() {
    if (refCount.decrementAndGet() != 0) {
      return;
    }
    flushOptions.close();
    stallingFlushOptions.close();
    readOptions.close();
    writeOptions.close();
    applyBatch.close();
    handleList().forEach(ColumnFamilyHandle::close);
    db.close();
    options.close();
    released.complete(null);
  }

  /** Sets the rate limit for flushes and compactions. Does not block. */
  void setRateLimit(long bytesPerSecond) {
    options.setRateLimit(bytesPerSecond);
  }

  /**
   * Disables the rate limit permanently. Used at shutdown, when background I/O can no longer delay
   * a request.
   */
  public void disableRateLimit() {
    options.disableRateLimit();
  }

  /** Returns the estimated pending compaction bytes, including a running {@link #compactRange}. */
  long pendingCompactionBytes() {
    return manualCompactionBytes + pendingAutoCompactionBytes();
  }

  /** Returns the current statistics. Waits for RocksDB's mutex. */
  public StorageStats stats() {
    return new StorageStats(
        level0FileCount(),
        pendingAutoCompactionBytes(),
        options.tickerCount(TickerType.BLOCK_CACHE_HIT),
        options.tickerCount(TickerType.BLOCK_CACHE_MISS),
        options.tickerCount(TickerType.STALL_MICROS),
        ROW_TICKERS.stream().mapToLong(options::tickerCount).sum());
  }

  /** Returns the current contents of a column family. Blocks on disk I/O. */
  public ColumnFamilyStats stats(ColumnFamily family) {
    try {
      return ColumnFamilyStats.read(db, handle(family));
    } catch (RocksDBException e) {
      throw storageException("reading a property", e);
    }
  }

  long pendingAutoCompactionBytes() {
    return sumProperty(
        "rocksdb.estimate-pending-compaction-bytes", "reading pending compaction bytes");
  }

  long sumProperty(String name, String operation) {
    try {
      return db.getAggregatedLongProperty(name);
    } catch (RocksDBException e) {
      throw storageException(operation, e);
    }
  }

  /** Enables auto-compaction for all column families. Blocks on disk I/O. */
  public void enableAutoCompaction() {
    try {
      db.enableAutoCompaction(handleList());
    } catch (RocksDBException e) {
      throw storageException("enabling auto-compaction", e);
    }
  }

  /** Returns the highest number of L0 files in any column family. */
  public long level0FileCount() {
    try {
      long max = 0;
      for (ColumnFamilyHandle handle : handleList()) {
        max = Math.max(max, Long.parseLong(db.getProperty(handle, "rocksdb.num-files-at-level0")));
      }
      return max;
    } catch (RocksDBException e) {
      throw storageException("reading the L0 file count", e);
    }
  }

  public CompletableFuture<Void> released() {
    return released;
  }

  public CountIndexConfig countIndexConfig() {
    return indexConfig;
  }

  public FileBoundaries fileBoundaries() {
    return fileBoundaries;
  }

  public LongKeyCounter longKeys() {
    return longKeys;
  }

  public TombstoneIndex tombstones() {
    return tombstones;
  }

  /** Returns the index of {@link SystemTable#LEASE_KEY}. */
  public TombstoneIndex attachmentTombstones() {
    return attachmentTombstones;
  }

  public byte @Nullable [] get(ColumnFamily family, byte[] key) {
    return get(family, key, readOptions);
  }

  public byte @Nullable [] get(ColumnFamily family, byte[] key, ReadOptions readOpts) {
    try {
      return db.get(handle(family), readOpts, key);
    } catch (RocksDBException e) {
      throw storageException("get", e);
    }
  }

  /**
   * Opens an iterator over {@code [from, end)}, positioned on the first row.
   *
   * @param snapshot null to read the latest data
   * @param end null if unbounded
   */
  public RowIterator newIterator(
      ColumnFamily family,
      @Nullable Snapshot snapshot,
      byte[] from,
      byte @Nullable [] end,
      boolean fillCache) {
    // Only a scan within one system table can use that table's index of tombstones.
    byte[] lowerBound = family == ColumnFamily.SYSTEM ? from : null;
    RowIterator iterator =
        open(family, snapshot, new ReadOptions().setFillCache(fillCache), lowerBound, end);
    iterator.seek(from);
    return iterator;
  }

  /**
   * Like {@link #newIterator}, for an iterator that may move backwards.
   *
   * @param readOpts the iterator closes them
   */
  public RowIterator newScan(
      ColumnFamily family,
      @Nullable Snapshot snapshot,
      ReadOptions readOpts,
      byte[] from,
      byte @Nullable [] end,
      boolean descending) {
    RowIterator iterator = open(family, snapshot, readOpts, from, end);
    if (descending) {
      iterator.seekToLast();
    } else {
      iterator.seek(from);
    }
    return iterator;
  }

  /**
   * Opens an iterator for rows whose keys are known, which only {@link RowIterator#isAt} may check.
   * It gives up a step that would pass many deleted rows.
   */
  public RowIterator newLookupIterator(
      ColumnFamily family, @Nullable Snapshot snapshot, boolean fillCache) {
    ReadOptions readOpts =
        new ReadOptions().setFillCache(fillCache).setMaxSkippableInternalKeys(MAX_SKIPPED_ENTRIES);
    return open(family, snapshot, readOpts, null, null);
  }

  private RowIterator open(
      ColumnFamily family,
      @Nullable Snapshot snapshot,
      ReadOptions readOpts,
      byte @Nullable [] from,
      byte @Nullable [] end) {
    List<Slice> bounds = new ArrayList<>(2);
    if (from != null) {
      bounds.add(new Slice(from));
      readOpts.setIterateLowerBound(bounds.get(0));
    }
    if (end != null) {
      bounds.add(new Slice(end));
      readOpts.setIterateUpperBound(bounds.get(bounds.size() - 1));
    }
    if (snapshot != null) {
      readOpts.setSnapshot(snapshot);
    }
    TombstoneIndex index = family == ColumnFamily.KEYS ? tombstones : attachmentTombstones;
    NavigableMap<byte[], TombstoneRange> ranges =
        snapshot == null ? index.current() : index.of(snapshot);
    RowIterator iterator = new RowIterator(newRocksIterator(family, readOpts), readOpts, bounds);
    if (index.covers(family, from, end) && (snapshot != null || ranges == index.current())) {
      iterator.skipTombstones(ranges, end);
    }
    return iterator;
  }

  RocksIterator newRocksIterator(ColumnFamily family, ReadOptions readOpts) {
    return db.newIterator(handle(family), readOpts);
  }

  /**
   * Opens an iterator over the latest data, positioned on the last row at or before {@code key}.
   */
  public RowIterator newIteratorForPrev(ColumnFamily family, byte[] key) {
    RowIterator iterator = open(family, null, new ReadOptions(), null, null);
    iterator.seekForPrev(key);
    return iterator;
  }

  public Snapshot takeSnapshot() {
    while (true) {
      NavigableMap<byte[], TombstoneRange> keys = tombstones.current();
      NavigableMap<byte[], TombstoneRange> attachments = attachmentTombstones.current();
      Snapshot snapshot = Objects.requireNonNull(db.getSnapshot(), "snapshot");
      if (keys == tombstones.current() && attachments == attachmentTombstones.current()) {
        tombstones.onSnapshot(snapshot, keys);
        attachmentTombstones.onSnapshot(snapshot, attachments);
        return snapshot;
      }
      // The ranges changed in between, so neither version is known to match the snapshot.
      db.releaseSnapshot(snapshot);
    }
  }

  public void releaseSnapshot(Snapshot snapshot) {
    tombstones.onRelease(snapshot);
    attachmentTombstones.onRelease(snapshot);
    db.releaseSnapshot(snapshot);
  }

  /** Returns an empty batch, which the caller must close. */
  public RowBatch newBatch() {
    return new RowBatch(this, 0);
  }

  /**
   * Empties and returns the batch that all entries reuse, which the caller must not close. Must be
   * called on the apply thread.
   */
  public RowBatch beginApplyBatch() {
    applyBatch.clear();
    return applyBatch;
  }

  public void write(RowBatch batch) {
    try {
      db.write(writeOptions, batch.writeBatch());
    } catch (RocksDBException e) {
      throw storageException("write", e);
    }
  }

  /** Flushes all column families atomically and blocks until all earlier writes are durable. */
  public void flush() {
    flush(flushOptions);
  }

  /** Flushes if the memtable has so many tombstones that RocksDB would then compact them. */
  public void flushTombstones(ColumnFamily family) {
    try {
      if (db.getLongProperty(handle(family), "rocksdb.num-deletes-active-mem-table")
          >= RocksDbOptions.TOMBSTONE_WINDOW_ENTRIES) {
        flush();
      }
    } catch (RocksDBException e) {
      throw storageException("reading a property", e);
    }
  }

  /**
   * Flushes like {@link #flush()}, but switches the memtables immediately, even if that stalls
   * writes. Under heavy writes, a non-stalling flush can start only after all memtables have been
   * flushed.
   */
  void flushAllowingStall() {
    flush(stallingFlushOptions);
  }

  /**
   * Repeats the flush until the SST files contain the current applied index. One call is not
   * enough: RocksDB may return when only an earlier flush has completed, because it mixes up the
   * column families' memtable IDs when it waits.
   */
  private void flush(FlushOptions opts) {
    long written = readAppliedIndex(readOptions);
    try (ReadOptions persistedOnly = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER)) {
      do {
        db.flush(opts, handleList());
      } while (readAppliedIndex(persistedOnly) < written);
    } catch (RocksDBException e) {
      throw storageException("flush", e);
    }
  }

  private long readAppliedIndex(ReadOptions readOpts) {
    byte[] row = get(ColumnFamily.META, StoreState.key(), readOpts);
    return row == null ? Long.MIN_VALUE : StoreState.decode(row).index();
  }

  /** Returns the bytes used by the block cache and the memtables. */
  public long memoryBytes() {
    return options.blockCacheUsage()
        + sumProperty("rocksdb.size-all-mem-tables", "reading memory usage");
  }

  /** Creates a checkpoint of the flushed data in a new directory. Blocks on disk I/O. */
  public void checkpoint(Path target) {
    try {
      CheckpointFiles.copy(db, target);
    } catch (RocksDBException | IOException e) {
      throw storageException("checkpoint", e);
    }
  }

  /**
   * Runs a manual compaction of a key range, whose bounds are inclusive or null, which drops
   * deleted rows. Blocks the caller, but not concurrent reads and writes.
   *
   * @return false if the compaction was cancelled
   */
  public boolean compactRange(
      ColumnFamily family, byte @Nullable [] from, byte @Nullable [] to, CompactRangeOptions opts) {
    try {
      manualCompactionBytes = db.getLongProperty(handle(family), "rocksdb.live-sst-files-size");
      db.compactRange(handle(family), from, to, opts);
      return true;
    } catch (RocksDBException e) {
      if (!opts.canceled()) {
        throw storageException("compaction", e);
      }
      return false;
    } finally {
      manualCompactionBytes = 0;
    }
  }

  /** Returns RocksDB's sequence number of the latest write. */
  public long latestSequence() {
    return db.getLatestSequenceNumber();
  }

  /** Returns whether an open snapshot does not include the write with that sequence number. */
  public boolean hasSnapshotBefore(long sequence) {
    try {
      long oldest = db.getLongProperty("rocksdb.oldest-snapshot-sequence"); // 0 if there is none
      return oldest != 0 && oldest < sequence;
    } catch (RocksDBException e) {
      throw storageException("reading a property", e);
    }
  }

  /** Returns the size that the store's file system had when the store was opened. */
  public long volumeBytes() {
    return options.volumeBytes();
  }

  /**
   * Throws if a flush or compaction that RocksDB has started by itself has failed. It would go on
   * after some such failures, and report others only to the next write.
   *
   * <p>An {@code EventListener} would tell sooner, but a call from RocksDB's threads into Java can
   * hang the exit of the JVM.
   */
  void checkBackgroundErrors() {
    try {
      if (db.getLongProperty("rocksdb.background-errors") == 0) {
        return;
      }
      db.flush(stallingFlushOptions, handleList()); // usually throws the original error
    } catch (RocksDBException e) {
      throw storageException("background work", e);
    }
    throw new StorageException(
        "a flush or compaction of RocksDB has failed; see "
            + Path.of(db.getName(), "LOG")
            + ". Usually the disk is full: free up space or enlarge the volume");
  }

  /** Makes RocksDB discard unflushed writes when it closes, as a crash would. */
  public void avoidFlushDuringShutdown() {
    try {
      db.setDBOptions(MutableDBOptions.builder().setAvoidFlushDuringShutdown(true).build());
    } catch (RocksDBException e) {
      throw storageException("setting options", e);
    }
  }

  ColumnFamilyHandle handle(ColumnFamily family) {
    return Objects.requireNonNull(handles.get(family));
  }

  static StorageException storageException(String operation, Exception e) {
    return new StorageException("storage engine: " + operation + " failed: " + e.getMessage(), e);
  }
}
