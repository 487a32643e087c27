package io.tidemark.mvcc.rocksdb;

import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.StoreState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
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
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * One open RocksDB with its families: the only class that opens, writes, flushes and closes it.
 *
 * <p>It counts its users and closes the native side when the last one lets go, so that a view which
 * outlives the store never touches freed memory. Any thread.
 */
public final class RocksDbBackend {
  private final RocksDbOptions options;
  private final CountIndexConfig indexConfig;
  private final RocksDB db;
  private final Map<ColumnFamily, ColumnFamilyHandle> handles;
  private final List<ColumnFamilyHandle> handleList;
  private final WriteOptions writeOptions;
  private final ReadOptions readOptions;
  private final FlushOptions flushOptions;
  private final FlushOptions stallingFlushOptions;
  private final AtomicInteger refCount = new AtomicInteger(1);
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  /** Size of the family that {@link #compactRange} works on. */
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
    this.handleList = List.copyOf(handles.values());
    this.writeOptions = new WriteOptions().setDisableWAL(true);
    this.readOptions = new ReadOptions();
    this.flushOptions = new FlushOptions().setWaitForFlush(true);
    this.stallingFlushOptions = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true);
  }

  public static RocksDbBackend open(
      Path directory, MvccLimits limits, CountIndexConfig indexConfig) {
    return open(directory, limits, indexConfig, true);
  }

  /**
   * Opens it.
   *
   * @param autoCompaction whether files are merged at once, or only after {@link
   *     #enableAutoCompaction}
   */
  public static RocksDbBackend open(
      Path directory, MvccLimits limits, CountIndexConfig indexConfig, boolean autoCompaction) {
    RocksDbOptions options = RocksDbOptions.create(limits, autoCompaction);
    try {
      Files.createDirectories(directory);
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
      return new RocksDbBackend(options, indexConfig, db, handles);
    } catch (RocksDBException | IOException e) {
      options.close();
      throw new StorageException("can't open the store in " + directory + ": " + e.getMessage(), e);
    }
  }

  /** Takes part in keeping this open; false when it is closed already. */
  public boolean retain() {
    int current = refCount.get();
    while (current > 0) {
      if (refCount.compareAndSet(current, current + 1)) {
        return true;
      }
      current = refCount.get();
    }
    return false;
  }

  /** Lets go; the last one closes the native side. */
  public void release() {
    if (refCount.decrementAndGet() != 0) {
      return;
    }
    flushOptions.close();
    stallingFlushOptions.close();
    readOptions.close();
    writeOptions.close();
    handleList.forEach(ColumnFamilyHandle::close);
    db.close();
    options.close();
    released.complete(null);
  }

  /** Background work may write so many bytes a second. Any thread; doesn't block. */
  void setRateLimit(long bytesPerSecond) {
    options.setRateLimit(bytesPerSecond);
  }

  /** Nobody is served any more who would feel what the background does to the disk. */
  public void disableRateLimit() {
    options.disableRateLimit();
  }

  /** About what merges have yet to rewrite, {@link #compactRange} included. */
  long pendingCompactionBytes() {
    try {
      return manualCompactionBytes
          + db.getAggregatedLongProperty("rocksdb.estimate-pending-compaction-bytes");
    } catch (RocksDBException e) {
      throw storageException("estimate merges", e);
    }
  }

  /** From now on files are merged in the background. Blocks on the disk. */
  public void enableAutoCompaction() {
    try {
      db.enableAutoCompaction(handleList);
    } catch (RocksDBException e) {
      throw storageException("merge files", e);
    }
  }

  /** Files that were flushed and not merged since, of the family with most of them. */
  public long level0FileCount() {
    try {
      long max = 0;
      for (ColumnFamilyHandle handle : handleList) {
        max = Math.max(max, Long.parseLong(db.getProperty(handle, "rocksdb.num-files-at-level0")));
      }
      return max;
    } catch (RocksDBException e) {
      throw storageException("count files", e);
    }
  }

  /** Batches written since it was opened, as the engine counts them. */
  public long writeCount() {
    try {
      return Long.parseLong(
          db.getMapProperty("rocksdb.dbstats").getOrDefault("db.user_writes_by_self", "0"));
    } catch (RocksDBException e) {
      throw storageException("count writes", e);
    }
  }

  /** Ends what the background does. Writes may fail from now on. Nothing to do once closed. */
  public void cancelBackgroundWork() {
    if (retain()) {
      options.disableRateLimit();
      db.cancelAllBackgroundWork(false);
      release();
    }
  }

  public CompletableFuture<Void> released() {
    return released;
  }

  /** Sizes in the family of the counts. */
  public CountIndexConfig countIndexConfig() {
    return indexConfig;
  }

  public int columnFamilyId(ColumnFamily family) {
    return handle(family).getID();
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

  /** One answer per key in order, null for an absent one. */
  public List<byte @Nullable []> multiGet(ColumnFamily family, List<byte[]> keys) {
    return multiGet(family, keys, readOptions);
  }

  public List<byte @Nullable []> multiGet(
      ColumnFamily family, List<byte[]> keys, ReadOptions readOpts) {
    try {
      if (keys.size() == 1) {
        return Collections.singletonList(db.get(handle(family), readOpts, keys.get(0))); // cheaper
      }
      List<byte @Nullable []> found =
          db.multiGetAsList(readOpts, Collections.nCopies(keys.size(), handle(family)), keys);
      for (int i = 0; i < keys.size(); i++) {
        if (found.get(i) == null) {
          // It says the same of keys that are absent and of those that can't be read.
          found.set(i, db.get(handle(family), readOpts, keys.get(i)));
        }
      }
      return found;
    } catch (RocksDBException e) {
      throw storageException("multi-get", e);
    }
  }

  /** A scan of {@code [from, end)}; {@code snapshot} null reads what is there now. */
  public RowIterator newIterator(
      ColumnFamily family,
      @Nullable Snapshot snapshot,
      byte[] from,
      byte @Nullable [] end,
      boolean fillCache) {
    ReadOptions readOpts = new ReadOptions().setFillCache(fillCache);
    if (snapshot != null) {
      readOpts.setSnapshot(snapshot);
    }
    Slice upperBound = null;
    if (end != null) {
      upperBound = new Slice(end);
      readOpts.setIterateUpperBound(upperBound);
    }
    RowIterator iterator =
        new RowIterator(db.newIterator(handle(family), readOpts), readOpts, upperBound);
    iterator.seek(from);
    return iterator;
  }

  /** A scan of what is there now that stands on the last row at or before {@code key}. */
  public RowIterator newIteratorForPrev(ColumnFamily family, byte[] key) {
    ReadOptions readOpts = new ReadOptions();
    RowIterator iterator =
        new RowIterator(db.newIterator(handle(family), readOpts), readOpts, null);
    iterator.seekForPrev(key);
    return iterator;
  }

  public Snapshot takeSnapshot() {
    return Objects.requireNonNull(db.getSnapshot(), "snapshot");
  }

  public void releaseSnapshot(Snapshot snapshot) {
    db.releaseSnapshot(snapshot);
  }

  public void write(byte[] serializedBatch) {
    try (WriteBatch batch = new WriteBatch(serializedBatch)) {
      db.write(writeOptions, batch);
    } catch (RocksDBException e) {
      throw storageException("write", e);
    }
  }

  public OffHeapWriteBatch newOffHeapBatch() {
    return new OffHeapWriteBatch(
        id -> handleList.stream().filter(each -> each.getID() == id).findFirst().orElseThrow());
  }

  /** Adds the records of {@code batch} to those that {@code offHeapBatch} has. */
  public void add(OffHeapWriteBatch offHeapBatch, SerializedWriteBatch batch) {
    try {
      offHeapBatch.add(batch.records());
    } catch (RocksDBException e) {
      throw storageException("collect", e);
    }
  }

  /** Writes it and returns how many bytes that were. */
  public long write(OffHeapWriteBatch offHeapBatch) {
    try {
      db.write(writeOptions, offHeapBatch.batch());
      return offHeapBatch.batch().getDataSize();
    } catch (RocksDBException e) {
      throw storageException("write", e);
    }
  }

  /** Brings everything written so far to the files, all families at one point. Blocks. */
  public void flush() {
    flush(flushOptions);
  }

  /**
   * The same, but takes its place among the waiting memtables at once, even if that is the last one
   * and writes stall. Under heavy writes there is room only when all of them have been flushed.
   */
  void flushAllowingStall() {
    flush(stallingFlushOptions);
  }

  /**
   * RocksDB may return when only an earlier flush has ended: it waits for each family with the
   * number of another one's memtable. So the files are asked.
   */
  private void flush(FlushOptions opts) {
    long written = readAppliedIndex(readOptions);
    try (ReadOptions persistedOnly = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER)) {
      do {
        db.flush(opts, handleList);
      } while (readAppliedIndex(persistedOnly) < written);
    } catch (RocksDBException e) {
      throw storageException("flush", e);
    }
  }

  private long readAppliedIndex(ReadOptions readOpts) {
    byte[] row = get(ColumnFamily.META, StoreState.key(), readOpts);
    return row == null ? Long.MIN_VALUE : StoreState.decode(row).index();
  }

  /** Bytes that blocks in the cache and memtables take. */
  public long memoryBytes() {
    try {
      return options.blockCacheUsage()
          + db.getAggregatedLongProperty("rocksdb.size-all-mem-tables");
    } catch (RocksDBException e) {
      throw storageException("measure memory", e);
    }
  }

  /** Copies what is flushed into a new directory. Blocks. */
  public void checkpoint(Path target) {
    try {
      CheckpointFiles.copy(db, target);
    } catch (RocksDBException | IOException e) {
      throw storageException("checkpoint", e);
    }
  }

  /** Rewrites a family's files without the removed rows. Blocks, and reads and writes go on. */
  public void compactRange(ColumnFamily family, CompactRangeOptions opts) {
    try {
      manualCompactionBytes = db.getLongProperty(handle(family), "rocksdb.live-sst-files-size");
      db.compactRange(handle(family), null, null, opts);
    } catch (RocksDBException e) {
      if (opts.canceled()) {
        return;
      }
      throw storageException("compact files", e);
    } finally {
      manualCompactionBytes = 0;
    }
  }

  /** From now on closing leaves unflushed rows behind, as a killed process would. */
  public void avoidFlushDuringShutdown() {
    try {
      db.setDBOptions(MutableDBOptions.builder().setAvoidFlushDuringShutdown(true).build());
    } catch (RocksDBException e) {
      throw storageException("set options", e);
    }
  }

  private ColumnFamilyHandle handle(ColumnFamily family) {
    return Objects.requireNonNull(handles.get(family));
  }

  private static StorageException storageException(String operation, Exception e) {
    return new StorageException("storage engine: " + operation + " failed: " + e.getMessage(), e);
  }
}
