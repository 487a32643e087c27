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
  private final CountIndexConfig shape;
  private final RocksDB db;
  private final Map<ColumnFamily, ColumnFamilyHandle> handles;
  private final List<ColumnFamilyHandle> handleList;
  private final WriteOptions writeOptions;
  private final ReadOptions readOptions;
  private final FlushOptions flushOptions;
  private final FlushOptions urgentFlushOptions;
  private final AtomicInteger users = new AtomicInteger(1);
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  /** Size of the family that {@link #compactFiles} works on. */
  private volatile long rewrittenBytes;

  private RocksDbBackend(
      RocksDbOptions options,
      CountIndexConfig shape,
      RocksDB db,
      Map<ColumnFamily, ColumnFamilyHandle> handles) {
    this.options = options;
    this.shape = shape;
    this.db = db;
    this.handles = handles;
    this.handleList = List.copyOf(handles.values());
    this.writeOptions = new WriteOptions().setDisableWAL(true);
    this.readOptions = new ReadOptions();
    this.flushOptions = new FlushOptions().setWaitForFlush(true);
    this.urgentFlushOptions = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true);
  }

  public static RocksDbBackend open(Path directory, MvccLimits limits, CountIndexConfig shape) {
    return open(directory, limits, shape, true);
  }

  /**
   * Opens it.
   *
   * @param merging whether files are merged at once, or only after {@link #mergeFiles}
   */
  public static RocksDbBackend open(
      Path directory, MvccLimits limits, CountIndexConfig shape, boolean merging) {
    RocksDbOptions options = RocksDbOptions.create(limits, merging);
    try {
      Files.createDirectories(directory);
      List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
      for (ColumnFamily family : ColumnFamily.values()) {
        descriptors.add(new ColumnFamilyDescriptor(family.nameBytes(), options.of(family)));
      }
      List<ColumnFamilyHandle> opened = new ArrayList<>();
      RocksDB db = RocksDB.open(options.db(), directory.toString(), descriptors, opened);
      Map<ColumnFamily, ColumnFamilyHandle> handles = new EnumMap<>(ColumnFamily.class);
      for (ColumnFamily family : ColumnFamily.values()) {
        handles.put(family, opened.get(handles.size()));
      }
      return new RocksDbBackend(options, shape, db, handles);
    } catch (RocksDBException | IOException e) {
      options.close();
      throw new StorageException("can't open the store in " + directory + ": " + e.getMessage(), e);
    }
  }

  /** Takes part in keeping this open; false when it is closed already. */
  public boolean retain() {
    int seen = users.get();
    while (seen > 0) {
      if (users.compareAndSet(seen, seen + 1)) {
        return true;
      }
      seen = users.get();
    }
    return false;
  }

  /** Lets go; the last one closes the native side. */
  public void release() {
    if (users.decrementAndGet() != 0) {
      return;
    }
    flushOptions.close();
    urgentFlushOptions.close();
    readOptions.close();
    writeOptions.close();
    handleList.forEach(ColumnFamilyHandle::close);
    db.close();
    options.close();
    released.complete(null);
  }

  /** Background work may write so many bytes a second. Any thread; doesn't block. */
  void pace(long bytesPerSecond) {
    options.pace(bytesPerSecond);
  }

  /** Nobody is served any more who would feel what the background does to the disk. */
  public void unpace() {
    options.unpace();
  }

  /** About what merges have yet to rewrite, {@link #compactFiles} included. */
  long owedBytes() {
    try {
      return rewrittenBytes
          + db.getAggregatedLongProperty("rocksdb.estimate-pending-compaction-bytes");
    } catch (RocksDBException e) {
      throw failed("estimate merges", e);
    }
  }

  /** From now on files are merged in the background. Blocks on the disk. */
  public void mergeFiles() {
    try {
      db.enableAutoCompaction(handleList);
    } catch (RocksDBException e) {
      throw failed("merge files", e);
    }
  }

  /** Files that were flushed and not merged since, of the family with most of them. */
  public long unmergedFiles() {
    try {
      long most = 0;
      for (ColumnFamilyHandle handle : handleList) {
        most =
            Math.max(most, Long.parseLong(db.getProperty(handle, "rocksdb.num-files-at-level0")));
      }
      return most;
    } catch (RocksDBException e) {
      throw failed("count files", e);
    }
  }

  /** Batches written since it was opened, as the engine counts them. */
  public long writes() {
    try {
      return Long.parseLong(
          db.getMapProperty("rocksdb.dbstats").getOrDefault("db.user_writes_by_self", "0"));
    } catch (RocksDBException e) {
      throw failed("count writes", e);
    }
  }

  /** Ends what the background does. Writes may fail from now on. Nothing to do once closed. */
  public void endBackgroundWork() {
    if (retain()) {
      options.unpace();
      db.cancelAllBackgroundWork(false);
      release();
    }
  }

  public CompletableFuture<Void> released() {
    return released;
  }

  /** Sizes in the family of the counts. */
  public CountIndexConfig shape() {
    return shape;
  }

  public int familyId(ColumnFamily family) {
    return handle(family).getID();
  }

  public byte @Nullable [] get(ColumnFamily family, byte[] key) {
    return get(family, key, readOptions);
  }

  public byte @Nullable [] get(ColumnFamily family, byte[] key, ReadOptions at) {
    try {
      return db.get(handle(family), at, key);
    } catch (RocksDBException e) {
      throw failed("get", e);
    }
  }

  /** One answer per key in order, null for an absent one. */
  public List<byte @Nullable []> multiGet(ColumnFamily family, List<byte[]> keys) {
    return multiGet(family, keys, readOptions);
  }

  public List<byte @Nullable []> multiGet(ColumnFamily family, List<byte[]> keys, ReadOptions at) {
    try {
      if (keys.size() == 1) {
        return Collections.singletonList(db.get(handle(family), at, keys.get(0))); // cheaper
      }
      List<byte @Nullable []> found =
          db.multiGetAsList(at, Collections.nCopies(keys.size(), handle(family)), keys);
      for (int i = 0; i < keys.size(); i++) {
        if (found.get(i) == null) {
          // It says the same of keys that are absent and of those that can't be read.
          found.set(i, db.get(handle(family), at, keys.get(i)));
        }
      }
      return found;
    } catch (RocksDBException e) {
      throw failed("multi-get", e);
    }
  }

  /** A scan of {@code [from, end)}; {@code snapshot} null reads what is there now. */
  public RowIterator scan(
      ColumnFamily family,
      @Nullable Snapshot snapshot,
      byte[] from,
      byte @Nullable [] end,
      boolean fillCache) {
    ReadOptions at = new ReadOptions().setFillCache(fillCache);
    if (snapshot != null) {
      at.setSnapshot(snapshot);
    }
    Slice bound = null;
    if (end != null) {
      bound = new Slice(end);
      at.setIterateUpperBound(bound);
    }
    RowIterator scan = new RowIterator(db.newIterator(handle(family), at), at, bound);
    scan.seek(from);
    return scan;
  }

  /** A scan of what is there now that stands on the last row at or before {@code key}. */
  public RowIterator scanBack(ColumnFamily family, byte[] key) {
    ReadOptions at = new ReadOptions();
    RowIterator scan = new RowIterator(db.newIterator(handle(family), at), at, null);
    scan.seekForPrev(key);
    return scan;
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
      throw failed("write", e);
    }
  }

  public OffHeapWriteBatch beginLargeWrite() {
    return new OffHeapWriteBatch(
        id -> handleList.stream().filter(each -> each.getID() == id).findFirst().orElseThrow());
  }

  /** Adds the records of {@code batch} to those that {@code write} has. */
  public void add(OffHeapWriteBatch write, SerializedWriteBatch batch) {
    try {
      write.add(batch.records());
    } catch (RocksDBException e) {
      throw failed("collect", e);
    }
  }

  /** Writes it and returns how many bytes that were. */
  public long write(OffHeapWriteBatch write) {
    try {
      db.write(writeOptions, write.rows());
      return write.rows().getDataSize();
    } catch (RocksDBException e) {
      throw failed("write", e);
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
  void flushUrgently() {
    flush(urgentFlushOptions);
  }

  /**
   * RocksDB may return when only an earlier flush has ended: it waits for each family with the
   * number of another one's memtable. So the files are asked.
   */
  private void flush(FlushOptions how) {
    long written = stateIndex(readOptions);
    try (ReadOptions files = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER)) {
      do {
        db.flush(how, handleList);
      } while (stateIndex(files) < written);
    } catch (RocksDBException e) {
      throw failed("flush", e);
    }
  }

  private long stateIndex(ReadOptions at) {
    byte[] row = get(ColumnFamily.META, StoreState.key(), at);
    return row == null ? Long.MIN_VALUE : StoreState.decode(row).index();
  }

  /** Bytes that blocks in the cache and memtables take. */
  public long memoryBytes() {
    try {
      return options.cachedBytes() + db.getAggregatedLongProperty("rocksdb.size-all-mem-tables");
    } catch (RocksDBException e) {
      throw failed("measure memory", e);
    }
  }

  /** Copies what is flushed into a new directory. Blocks. */
  public void checkpoint(Path target) {
    try {
      CheckpointFiles.copy(db, target);
    } catch (RocksDBException | IOException e) {
      throw failed("checkpoint", e);
    }
  }

  /** Rewrites a family's files without the removed rows. Blocks, and reads and writes go on. */
  public void compactFiles(ColumnFamily family, CompactRangeOptions how) {
    try {
      rewrittenBytes = db.getLongProperty(handle(family), "rocksdb.live-sst-files-size");
      db.compactRange(handle(family), null, null, how);
    } catch (RocksDBException e) {
      if (how.canceled()) {
        return;
      }
      throw failed("compact files", e);
    } finally {
      rewrittenBytes = 0;
    }
  }

  /** From now on closing leaves unflushed rows behind, as a killed process would. */
  public void forgetUnflushedOnClose() {
    try {
      db.setDBOptions(MutableDBOptions.builder().setAvoidFlushDuringShutdown(true).build());
    } catch (RocksDBException e) {
      throw failed("set options", e);
    }
  }

  private ColumnFamilyHandle handle(ColumnFamily family) {
    return Objects.requireNonNull(handles.get(family));
  }

  private static StorageException failed(String what, Exception e) {
    return new StorageException("storage engine: " + what + " failed: " + e.getMessage(), e);
  }
}
