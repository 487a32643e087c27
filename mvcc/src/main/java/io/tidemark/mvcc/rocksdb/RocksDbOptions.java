package io.tidemark.mvcc.rocksdb;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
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
import org.rocksdb.HyperClockCache;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.RateLimiter;
import org.rocksdb.RateLimiterMode;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksObject;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/** Owns the native option objects of one RocksDB instance, and is closed with that instance. */
final class RocksDbOptions implements AutoCloseable {
  private static final int BLOCK_BYTES = 16 * 1024;
  private static final int KEYS_BLOCK_BYTES = 32 * 1024;
  // A lookup through the data block hash index scans at most this many records.
  private static final int LATEST_BLOCK_RESTART_INTERVAL = 4;
  private static final int BLOOM_BITS_PER_KEY = 10;
  // The size of the memtable Bloom filter as a fraction of the memtable; at least 40 bits per key
  // at flush time.
  private static final double MEMTABLE_BLOOM_RATIO = 0.01;
  // RocksDB keeps looking for cached blocks of a deleted file while about 0.99^(n - 1) of the
  // lookups find one, so this value looks up all blocks.
  private static final String UNCACHE_AGGRESSIVENESS = "10000";

  private static final int MAX_WRITE_BUFFERS = 6;
  // Used as the L0 slowdown and stop triggers, and high enough not to be reached: RocksDB must
  // never stall the apply thread. Backpressure is applied to proposals instead.
  private static final int L0_FILES_UNLIMITED = 1_000;
  private static final int L0_COMPACTION_TRIGGER = 4;
  // Compact the history column family less often: its keys arrive in random order, so each L0
  // compaction rewrites the whole level below.
  private static final int L0_COMPACTION_TRIGGER_HISTORY = 8;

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

  @GuardedBy("this")
  private boolean rateLimitDisabled;

  private RocksDbOptions(MvccLimits limits, boolean autoCompaction) {
    // The arguments 0 and -1 let RocksDB choose the entry charge and the number of shards.
    cache = register(new HyperClockCache(limits.blockCacheBytes(), 0, -1, false));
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
      columnFamilyOptions.put(
          family, register(newColumnFamilyOptions(family, limits, autoCompaction, cache, bloom)));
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
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(3)
                .setMaxLogFileSize(4L * 1024 * 1024)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0));
  }

  /**
   * Creates the options.
   *
   * @param autoCompaction whether auto-compaction is enabled from the start
   */
  static RocksDbOptions create(MvccLimits limits, boolean autoCompaction) {
    // Load the native library first, because the constructors of the option objects call into it.
    RocksDB.loadLibrary();
    return new RocksDbOptions(limits, autoCompaction);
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

  private static ColumnFamilyOptions newColumnFamilyOptions(
      ColumnFamily family,
      MvccLimits limits,
      boolean autoCompaction,
      Cache cache,
      BloomFilter bloom) {
    BlockBasedTableConfig tableConfig =
        new BlockBasedTableConfig()
            // A newer RocksDB may default to a format that the previous release cannot read after a
            // rollback.
            .setFormatVersion(7)
            .setBlockCache(cache)
            .setBlockSize(
                switch (family) {
                  case KEYS -> KEYS_BLOCK_BYTES;
                  // A value that lists look up ends its block, so that they decompress no other.
                  case VALUES -> VersionedValue.LATEST_COPY_LIMIT_BYTES;
                  default -> BLOCK_BYTES;
                })
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true)
            .setPinTopLevelIndexAndFilter(true)
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true);
    if (family == ColumnFamily.LATEST
        || family == ColumnFamily.HISTORY
        || family == ColumnFamily.SYSTEM) {
      tableConfig.setFilterPolicy(bloom);
    }
    if (family == ColumnFamily.LATEST) {
      tableConfig
          .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
          .setBlockRestartInterval(LATEST_BLOCK_RESTART_INTERVAL);
    }
    // Evict the blocks of deleted files at once. Otherwise they fill a cache of any size, however
    // little data is live. RocksJava has no setter for this option.
    Properties uncache = new Properties();
    uncache.setProperty("uncache_aggressiveness", UNCACHE_AGGRESSIVENESS);
    ColumnFamilyOptions options =
        Objects.requireNonNull(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(uncache));
    if (family == ColumnFamily.LATEST) {
      // Use a memtable Bloom filter, because every overwrite looks up its key, which is usually in
      // none of the memtables.
      options
          .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_RATIO)
          .setMemtableWholeKeyFiltering(true);
    }
    if (family == ColumnFamily.VALUES) {
      options.setMaxCompactionBytes(RocksDbBackend.MAX_VALUES_COMPACTION_BYTES);
    }
    return options
        .setTableFormatConfig(tableConfig)
        .setWriteBufferSize(limits.memtableBytes())
        .setMaxWriteBufferNumber(MAX_WRITE_BUFFERS)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        // values is exempt: it may be created at any time, and its files are only moved.
        .setDisableAutoCompactions(!autoCompaction && family != ColumnFamily.VALUES)
        .setLevelCompactionDynamicLevelBytes(true)
        .setLevel0FileNumCompactionTrigger(
            family == ColumnFamily.HISTORY ? L0_COMPACTION_TRIGGER_HISTORY : L0_COMPACTION_TRIGGER)
        .setLevel0SlowdownWritesTrigger(L0_FILES_UNLIMITED)
        .setLevel0StopWritesTrigger(L0_FILES_UNLIMITED)
        .setSoftPendingCompactionBytesLimit(0)
        .setHardPendingCompactionBytesLimit(0);
  }
}
