package io.tidemark.mvcc.rocksdb;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.HyperClockCache;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.RateLimiter;
import org.rocksdb.RateLimiterMode;
import org.rocksdb.RocksDB;

/** The native option objects of one engine, closed with it. */
final class RocksDbOptions implements AutoCloseable {
  private static final int BLOCK_BYTES = 16 * 1024;
  private static final int LIVE_BLOCK_BYTES = 32 * 1024;
  // Who finds a key by hash walks through this many records at most.
  private static final int CUR_RESTART_KEYS = 4;
  private static final int BLOOM_BITS = 10;
  // Of a memtable: 40 bits or more for each key that it holds when it is flushed.
  private static final double MEMTABLE_BLOOM = 0.01;
  private static final int WRITE_BUFFERS = 6;
  // The apply thread must never be slowed down by the engine; the proposer throttles instead.
  private static final int L0_FILES_UNLIMITED = 1_000;
  private static final int L0_COMPACTION_FILES = 4;
  // Its rows come at random places: each merge of new files rewrites the whole level below them.
  private static final int L0_COMPACTION_FILES_HIST = 8;

  private static final long NO_CEILING = 1L << 40;
  private static final long REFILL_MICROS = 20_000;
  private static final int FAIRNESS = 10;

  private final List<AutoCloseable> natives = new ArrayList<>();
  private final Map<ColumnFamily, ColumnFamilyOptions> families = new EnumMap<>(ColumnFamily.class);
  private final DBOptions db;
  private final RateLimiter pace;
  private final Cache cache;

  @GuardedBy("this")
  private boolean unpaced;

  private RocksDbOptions(MvccLimits limits, boolean merging) {
    // It finds out by itself how large blocks are, and into how many parts it is best divided.
    cache = keep(new HyperClockCache(limits.blockCacheBytes(), 0, -1, false));
    BloomFilter bloom = keep(new BloomFilter(BLOOM_BITS));
    pace =
        keep(
            new RateLimiter(
                limits.backgroundBytesPerSecond(),
                REFILL_MICROS,
                FAIRNESS,
                RateLimiterMode.WRITES_ONLY,
                false));
    for (ColumnFamily family : ColumnFamily.values()) {
      families.put(family, keep(familyOptions(family, limits, merging, cache, bloom)));
    }
    db =
        keep(
            new DBOptions()
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setAtomicFlush(true)
                .setDbWriteBufferSize(limits.memtablesTotalBytes())
                .setMaxBackgroundJobs(3)
                .setMaxOpenFiles(limits.openFiles())
                .setSkipStatsUpdateOnDbOpen(true)
                .setRateLimiter(pace)
                .setBytesPerSync(1024 * 1024)
                // Else a disk that is slower than the pace gets whole files to queue up, and the
                // log's syncs wait behind them for seconds.
                .setStrictBytesPerSync(true)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(3)
                .setMaxLogFileSize(4L * 1024 * 1024)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0));
  }

  /**
   * The options.
   *
   * @param merging whether the engine merges files from the beginning
   */
  static RocksDbOptions create(MvccLimits limits, boolean merging) {
    // Before any option object: they call into the library when they are made.
    RocksDB.loadLibrary();
    return new RocksDbOptions(limits, merging);
  }

  DBOptions db() {
    return db;
  }

  ColumnFamilyOptions of(ColumnFamily family) {
    return Objects.requireNonNull(families.get(family));
  }

  long cachedBytes() {
    return cache.getUsage();
  }

  /** Background work may write so many bytes a second, unless it was unpaced. */
  synchronized void pace(long bytesPerSecond) {
    if (!unpaced) {
      pace.setBytesPerSecond(bytesPerSecond);
    }
  }

  /** Background work gets all of the disk, for good. */
  synchronized void unpace() {
    pace(NO_CEILING);
    unpaced = true;
  }

  @Override
  public void close() {
    for (int i = natives.size() - 1; i >= 0; i--) {
      closeQuietly(natives.get(i));
    }
  }

  private static void closeQuietly(AutoCloseable closeable) {
    try {
      closeable.close();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private <T extends AutoCloseable> T keep(T closeable) {
    natives.add(closeable);
    return closeable;
  }

  private static ColumnFamilyOptions familyOptions(
      ColumnFamily family, MvccLimits limits, boolean merging, Cache cache, BloomFilter bloom) {
    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockCache(cache)
            .setBlockSize(family == ColumnFamily.LIVE ? LIVE_BLOCK_BYTES : BLOCK_BYTES)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true)
            .setPinTopLevelIndexAndFilter(true)
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true);
    if (family == ColumnFamily.CUR || family == ColumnFamily.HIST || family == ColumnFamily.SYS) {
      table.setFilterPolicy(bloom);
    }
    if (family == ColumnFamily.CUR) {
      table
          .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
          .setBlockRestartInterval(CUR_RESTART_KEYS);
    }
    ColumnFamilyOptions options = new ColumnFamilyOptions();
    if (family == ColumnFamily.CUR) {
      // Each overwrite asks for its key, which most often is in none of the memtables.
      options.setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM).setMemtableWholeKeyFiltering(true);
    }
    return options
        .setTableFormatConfig(table)
        .setWriteBufferSize(limits.memtableBytes())
        .setMaxWriteBufferNumber(WRITE_BUFFERS)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setDisableAutoCompactions(!merging)
        .setLevelCompactionDynamicLevelBytes(true)
        .setLevel0FileNumCompactionTrigger(
            family == ColumnFamily.HIST ? L0_COMPACTION_FILES_HIST : L0_COMPACTION_FILES)
        .setLevel0SlowdownWritesTrigger(L0_FILES_UNLIMITED)
        .setLevel0StopWritesTrigger(L0_FILES_UNLIMITED)
        .setSoftPendingCompactionBytesLimit(0)
        .setHardPendingCompactionBytesLimit(0);
  }
}
