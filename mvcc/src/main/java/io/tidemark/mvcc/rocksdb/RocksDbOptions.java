package io.tidemark.mvcc.rocksdb;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.VersionedValue;
import java.math.RoundingMode;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.HistogramType;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RateLimiter;
import org.rocksdb.RateLimiterMode;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksObject;
import org.rocksdb.Statistics;
import org.rocksdb.TablePropertiesCollectorFactory;
import org.rocksdb.TickerType;

/** Owns the native option objects of one RocksDB instance, and is closed with that instance. */
final class RocksDbOptions implements AutoCloseable {
  private static final int BLOCK_BYTES = 16 * 1024;
  // A value that has no copy in key order ends its block, so that a list decompresses no other.
  private static final int EVENTS_BLOCK_BYTES = VersionedValue.MAX_COPIED_BYTES + 1;
  // A lookup through the data block hash index scans at most this many records.
  private static final int KEYS_BLOCK_RESTART_INTERVAL = 4;
  private static final int BLOOM_BITS_PER_KEY = 10;
  // The size of the memtable Bloom filter as a fraction of the memtable; at least 40 bits per key
  // at flush time.
  private static final double MEMTABLE_BLOOM_RATIO = 0.01;
  // RocksDB keeps looking for cached blocks of a deleted file while about 0.99^(n - 1) of the
  // lookups find one, so this value looks up all blocks.
  private static final String UNCACHE_AGGRESSIVENESS = "10000";

  // Each shard of the block cache has room for several blocks with a value of the largest size.
  private static final long MIN_CACHE_SHARD_BYTES = 8L << 20;
  private static final int MAX_CACHE_SHARDS = 64;
  // The part of the cache for indexes, filters and blocks that were hit, which a scan cannot evict.
  private static final double HIGH_PRIORITY_POOL_RATIO = 0.5;

  private static final long MAX_FILE_BYTES = 64L << 20;
  // Building an index takes about this multiple of its size. Files are small enough for that memory
  // not to exceed the block cache's.
  private static final int INDEX_COPIES = 3;
  // A filter is read whole, so a file with one is at most this fraction of the cache, or is small.
  private static final int FILTERED_FILES_PER_CACHE = 10;
  private static final long SMALL_FILE_BYTES = 4L << 20;
  // A compaction rewrites about ten files or memtables, and needs as much free space until it ends.
  // On a small volume, both are therefore limited to this fraction of it.
  private static final int MIN_FILES_PER_VOLUME = 256;
  private static final long MIN_FILE_BYTES = 1L << 20;
  // Bounds the input of one compaction of events, and so the disk space that it needs.
  private static final long MAX_EVENTS_COMPACTION_BYTES = 128L << 20;
  // Neighboring index entries share their common prefix.
  private static final int INDEX_RESTART_INTERVAL = 16;

  private static final int MAX_WRITE_BUFFERS = 6;
  // After each range tombstone, the next read sorts all those of the memtable.
  private static final int MAX_MEMTABLE_RANGE_DELETIONS = 1024;
  // Used as the L0 slowdown and stop triggers, and high enough not to be reached: RocksDB must
  // never stall the apply thread. Backpressure is applied to proposals instead.
  private static final int L0_FILES_UNLIMITED = 1_000;
  private static final int L0_COMPACTION_TRIGGER = 4;
  // Compact the history column family less often: its keys arrive in random order, so each L0
  // compaction rewrites the whole level below.
  private static final int L0_COMPACTION_TRIGGER_HISTORY = 8;

  // A file in which half of this many consecutive entries are tombstones is compacted soon.
  static final int TOMBSTONE_WINDOW_ENTRIES = 8192;

  private static final long UNLIMITED_RATE = 1L << 40;
  private static final long REFILL_MICROS = 20_000;
  private static final int FAIRNESS = 10;

  private final Deque<RocksObject> nativeResources = new ArrayDeque<>();
  private final Map<ColumnFamily, ColumnFamilyOptions> columnFamilyOptions =
      new EnumMap<>(ColumnFamily.class);
  private final DBOptions db;
  private final RateLimiter rateLimiter;
  private final Cache cache;
  private final Statistics statistics;
  private final MvccLimits limits;
  private final long volumeBytes;
  private final long maxFileBytes;

  @GuardedBy("this")
  private boolean rateLimitDisabled;

  private RocksDbOptions(MvccLimits limits, long volumeBytes, boolean autoCompaction) {
    this.limits = limits;
    this.volumeBytes = volumeBytes;
    maxFileBytes =
        Longs.constrainToRange(volumeBytes / MIN_FILES_PER_VOLUME, MIN_FILE_BYTES, MAX_FILE_BYTES);
    cache = register(newBlockCache(limits.blockCacheBytes()));
    // Ignore all histograms, which read the clock around each operation; tickers only count.
    statistics = register(new Statistics(EnumSet.allOf(HistogramType.class)));
    BloomFilter bloom = register(new BloomFilter(BLOOM_BITS_PER_KEY));
    rateLimiter =
        register(
            new RateLimiter(
                limits.backgroundBytesPerSecond(),
                REFILL_MICROS,
                FAIRNESS,
                RateLimiterMode.WRITES_ONLY,
                false));
    for (ColumnFamily family : ColumnFamily.values()) {
      BlockBasedTableConfig tableConfig = newTableConfig(family, cache, bloom);
      ColumnFamilyOptions options =
          register(newColumnFamilyOptions(family, autoCompaction, tableConfig));
      boolean scanned =
          family == ColumnFamily.KEYS
              || family == ColumnFamily.HISTORY
              || family == ColumnFamily.SYSTEM;
      columnFamilyOptions.put(family, scanned ? register(compactingTombstones(options)) : options);
    }
    db =
        register(
            new DBOptions()
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setAtomicFlush(true)
                .setDbWriteBufferSize(limits.memtablesTotalBytes())
                .setMaxBackgroundJobs(ThreadCounts.current().rocksDbBackgroundJobs())
                .setMaxOpenFiles(limits.openFiles())
                .setSkipStatsUpdateOnDbOpen(true)
                .setRateLimiter(rateLimiter)
                .setStatistics(statistics)
                .setBytesPerSync(1024 * 1024)
                // Wait for each range sync. Otherwise a disk that is slower than the rate limit
                // queues up whole files, and Raft log fsyncs wait behind them for seconds.
                .setStrictBytesPerSync(true)
                // RocksDB writes its warnings, such as those of write stalls, under the mutex that
                // reads and writes need. A logger in Java could hang the exit of the JVM.
                .setInfoLogLevel(InfoLogLevel.ERROR_LEVEL)
                .setKeepLogFileNum(3)
                .setMaxLogFileSize(4L * 1024 * 1024)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0));
  }

  /**
   * Creates the options.
   *
   * @param volumeBytes the size of the store's file system
   * @param autoCompaction whether auto-compaction is enabled from the start
   */
  static RocksDbOptions create(MvccLimits limits, long volumeBytes, boolean autoCompaction) {
    // Load the native library first, because the constructors of the option objects call into it.
    RocksDB.loadLibrary();
    return new RocksDbOptions(limits, volumeBytes, autoCompaction);
  }

  long volumeBytes() {
    return volumeBytes;
  }

  DBOptions db() {
    return db;
  }

  ColumnFamilyOptions forColumnFamily(ColumnFamily family) {
    return Objects.requireNonNull(columnFamilyOptions.get(family));
  }

  long tickerCount(TickerType ticker) {
    return statistics.getTickerCount(ticker);
  }

  long blockCacheUsage() {
    return cache.getUsage();
  }

  /** Sets the rate limit for flushes and compactions, unless it was disabled. */
  synchronized void setRateLimit(long bytesPerSecond) {
    if (!rateLimitDisabled) {
      rateLimiter.setBytesPerSecond(bytesPerSecond);
    }
  }

  /** Disables the rate limit permanently. */
  synchronized void disableRateLimit() {
    setRateLimit(UNLIMITED_RATE);
    rateLimitDisabled = true;
  }

  @Override
  public void close() {
    nativeResources.descendingIterator().forEachRemaining(RocksObject::close);
  }

  private <T extends RocksObject> T register(T closeable) {
    nativeResources.add(closeable);
    return closeable;
  }

  /**
   * Returns an LRU cache, because it keeps its capacity. {@code HyperClockCache} is a little
   * faster, but stops evicting when most of its entries are in use.
   */
  private static Cache newBlockCache(long bytes) {
    long shards = Math.max(1, Math.min(bytes / MIN_CACHE_SHARD_BYTES, MAX_CACHE_SHARDS));
    int shardBits = LongMath.log2(shards, RoundingMode.FLOOR);
    return new LRUCache(
        bytes, shardBits, /* strictCapacityLimit= */ false, HIGH_PRIORITY_POOL_RATIO);
  }

  /**
   * Returns a copy that compacts long runs of tombstones, which scans would have to pass. {@link
   * TombstoneIndex} knows only those of keys and their attachments to leases, and not after a
   * restart. RocksJava has the setter only in {@link Options}.
   */
  private ColumnFamilyOptions compactingTombstones(ColumnFamilyOptions options) {
    Options combined = register(new Options(register(new DBOptions()), options));
    combined.setTablePropertiesCollectorFactory(
        List.of(
            register(
                TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                    TOMBSTONE_WINDOW_ENTRIES, TOMBSTONE_WINDOW_ENTRIES / 2, 0))));
    return new ColumnFamilyOptions(combined);
  }

  private static boolean hasFilter(ColumnFamily family) {
    return family == ColumnFamily.KEYS
        || family == ColumnFamily.VALUES
        || family == ColumnFamily.HISTORY
        || family == ColumnFamily.SYSTEM;
  }

  long fileBytes(ColumnFamily family) {
    long cache = limits.blockCacheBytes();
    long bytes = Math.min(maxFileBytes, cache / INDEX_COPIES);
    return hasFilter(family)
        ? Math.min(bytes, Math.max(SMALL_FILE_BYTES, cache / FILTERED_FILES_PER_CACHE))
        : bytes;
  }

  private static BlockBasedTableConfig newTableConfig(
      ColumnFamily family, Cache cache, BloomFilter bloom) {
    // Only for keys of a fixed length: each long key would get a partition, with about ten copies.
    boolean partitioned = family == ColumnFamily.EVENTS;
    BlockBasedTableConfig tableConfig =
        new BlockBasedTableConfig()
            // A newer RocksDB may default to a format that the previous release cannot read after a
            // rollback.
            .setFormatVersion(7)
            .setBlockCache(cache)
            .setBlockSize(family == ColumnFamily.EVENTS ? EVENTS_BLOCK_BYTES : BLOCK_BYTES)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            // Pinned blocks ignore the capacity, and long keys can make a top level large.
            .setPinTopLevelIndexAndFilter(false)
            .setIndexType(partitioned ? IndexType.kTwoLevelIndexSearch : IndexType.kBinarySearch)
            .setIndexBlockRestartInterval(INDEX_RESTART_INTERVAL)
            .setMetadataBlockSize(BLOCK_BYTES);
    if (hasFilter(family)) {
      tableConfig.setFilterPolicy(bloom);
    }
    if (family == ColumnFamily.KEYS) {
      tableConfig
          .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
          .setBlockRestartInterval(KEYS_BLOCK_RESTART_INTERVAL);
    }
    return tableConfig;
  }

  private ColumnFamilyOptions newColumnFamilyOptions(
      ColumnFamily family, boolean autoCompaction, BlockBasedTableConfig tableConfig) {
    // RocksJava has no setters for these options.
    Properties properties = new Properties();
    // Evict the blocks of deleted files at once. Otherwise they fill a cache of any size, however
    // little data is live.
    properties.setProperty("uncache_aggressiveness", UNCACHE_AGGRESSIVENESS);
    // Count a file's index towards its size. A compaction keeps that index in memory, and with long
    // keys it can be far larger than the compressed data.
    properties.setProperty("target_file_size_is_upper_bound", "true");
    if (family == ColumnFamily.EVENTS) {
      // RocksDB would rewrite every file that has no older data below it, only to clear its
      // sequence numbers. EventGarbageCollector rewrites those with garbage.
      properties.setProperty(
          "bottommost_file_compaction_delay", Integer.toString(Integer.MAX_VALUE));
    }
    ColumnFamilyOptions options =
        Objects.requireNonNull(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties));
    if (family == ColumnFamily.KEYS) {
      // Use a memtable Bloom filter, because every overwrite looks up its key, which is usually in
      // none of the memtables.
      options
          .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_RATIO)
          .setMemtableWholeKeyFiltering(true);
    }
    if (family == ColumnFamily.EVENTS) {
      options.setMaxCompactionBytes(MAX_EVENTS_COMPACTION_BYTES);
    }
    long memtableBytes = Math.min(limits.memtableBytes(), maxFileBytes);
    return options
        .setTableFormatConfig(tableConfig)
        .setTargetFileSizeBase(fileBytes(family))
        .setWriteBufferSize(memtableBytes)
        .setMemtableMaxRangeDeletions(MAX_MEMTABLE_RANGE_DELETIONS)
        .setMaxWriteBufferNumber(MAX_WRITE_BUFFERS)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        // events is exempt, because its files are only moved.
        .setDisableAutoCompactions(!autoCompaction && family != ColumnFamily.EVENTS)
        .setLevelCompactionDynamicLevelBytes(true)
        // As large as L0. A compaction of L0 rewrites this level at once, and needs as much space.
        .setMaxBytesForLevelBase(L0_COMPACTION_TRIGGER * memtableBytes)
        .setLevel0FileNumCompactionTrigger(
            family == ColumnFamily.HISTORY ? L0_COMPACTION_TRIGGER_HISTORY : L0_COMPACTION_TRIGGER)
        .setLevel0SlowdownWritesTrigger(L0_FILES_UNLIMITED)
        .setLevel0StopWritesTrigger(L0_FILES_UNLIMITED)
        .setSoftPendingCompactionBytesLimit(0)
        .setHardPendingCompactionBytesLimit(0);
  }
}
