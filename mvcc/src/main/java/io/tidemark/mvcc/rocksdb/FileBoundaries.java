package io.tidemark.mvcc.rocksdb;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.model.MvccLimits;
import java.time.Duration;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/**
 * Measures the long keys among the first and last keys of the SST files. RocksDB keeps those in
 * memory, outside the block cache and without a limit. Long keys with a common prefix also enlarge
 * the indexes, which compactions and reads hold whole. Thread-safe.
 */
public final class FileBoundaries {
  /** Exceeds what a row key adds to a user key. */
  private static final int ROW_KEY_OVERHEAD_BYTES = 16;

  private static final int ORDINARY_INDEX_ENTRY_BYTES = 256;

  private final RocksDbBackend backend;
  private volatile long longKeyBytes;
  private volatile long level0Bytes;
  private volatile boolean sawLongKey;

  @GuardedBy("this")
  private long measuredVersion = -1;

  FileBoundaries(RocksDbBackend backend) {
    this.backend = backend;
  }

  /** Records that a key of this length is being written. */
  public void onWrite(int keyBytes) {
    if (keyBytes > MvccLimits.MAX_SHORT_KEY_BYTES) {
      sawLongKey = true;
    }
  }

  /** Returns the bytes of long keys at the last {@link #measure}. Does not block. */
  public long longKeyBytes() {
    return longKeyBytes;
  }

  /** Measures again if the files have changed. Blocks on disk I/O. */
  public synchronized void measure() {
    long version = sumProperty("rocksdb.current-super-version-number");
    if (version == measuredVersion) {
      return;
    }
    long bytes = 0;
    long level0 = 0;
    for (ColumnFamilyHandle family : backend.handleList()) {
      for (LevelMetaData level : backend.db.getColumnFamilyMetaData(family).levels()) {
        for (SstFileMetaData file : level.files()) {
          long lengths = lengthIfLong(file.smallestKey()) + lengthIfLong(file.largestKey());
          bytes += lengths;
          level0 += level.level() == 0 ? lengths : 0;
        }
      }
    }
    if (bytes > 0 || sawLongKey) {
      // Only a part of the indexes is in use at a time.
      bytes += backend.handleList().stream().mapToLong(this::excessIndexBytes).sum() / 2;
    }
    measuredVersion = version;
    level0Bytes = level0;
    longKeyBytes = bytes;
  }

  /**
   * Measures, and blocks for up to 2 s while compactions run and the files of L0 exceed {@code
   * maxBytes}. Every flush adds such files, also for a deletion, which no quota rejects.
   */
  void awaitLevel0Below(long maxBytes) {
    measure();
    // RocksDB's listeners would call into Java from its threads, which can hang the JVM's exit.
    for (int polls = 0;
        polls < 100 && level0Bytes > maxBytes && sumProperty("rocksdb.num-running-compactions") > 0;
        polls++) {
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(20));
      measure();
    }
  }

  private long excessIndexBytes(ColumnFamilyHandle family) {
    try {
      return backend.db.getPropertiesOfAllTables(family).values().stream()
          .mapToLong(
              file -> file.getIndexSize() - ORDINARY_INDEX_ENTRY_BYTES * file.getNumDataBlocks())
          .filter(excess -> excess > 4 * MvccLimits.MAX_SHORT_KEY_BYTES)
          .sum();
    } catch (RocksDBException e) {
      throw RocksDbBackend.storageException("reading table properties", e);
    }
  }

  private long sumProperty(String name) {
    return backend.sumProperty(name, "reading " + name);
  }

  private static long lengthIfLong(byte[] rowKey) {
    return rowKey.length > MvccLimits.MAX_SHORT_KEY_BYTES + ROW_KEY_OVERHEAD_BYTES
        ? rowKey.length
        : 0;
  }
}
