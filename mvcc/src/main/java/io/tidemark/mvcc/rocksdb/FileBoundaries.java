package io.tidemark.mvcc.rocksdb;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import java.util.List;
import java.util.function.Supplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/**
 * Measures the long keys among the first and last keys of the SST files. RocksDB keeps those in
 * memory, outside the block cache and without a limit. Thread-safe.
 */
public final class FileBoundaries {
  /** Exceeds what a row key adds to a user key. */
  private static final int ROW_KEY_OVERHEAD_BYTES = 16;

  private final RocksDB db;
  private final Supplier<List<ColumnFamilyHandle>> families;
  private volatile long longKeyBytes;

  @GuardedBy("this")
  private long measuredVersion = -1;

  FileBoundaries(RocksDB db, Supplier<List<ColumnFamilyHandle>> families) {
    this.db = db;
    this.families = families;
  }

  /** Returns the total length of the long keys at the last {@link #measure}. Does not block. */
  public long longKeyBytes() {
    return longKeyBytes;
  }

  /** Measures again if the files have changed. Waits for RocksDB's mutex. */
  public synchronized void measure() {
    long version;
    try {
      version = db.getAggregatedLongProperty("rocksdb.current-super-version-number");
    } catch (RocksDBException e) {
      throw new StorageException("storage engine: reading a property failed: " + e.getMessage(), e);
    }
    if (version == measuredVersion) {
      return;
    }
    long bytes = 0;
    for (ColumnFamilyHandle family : families.get()) {
      for (LevelMetaData level : db.getColumnFamilyMetaData(family).levels()) {
        for (SstFileMetaData file : level.files()) {
          bytes += lengthIfLong(file.smallestKey()) + lengthIfLong(file.largestKey());
        }
      }
    }
    measuredVersion = version;
    longKeyBytes = bytes;
  }

  private static long lengthIfLong(byte[] rowKey) {
    return rowKey.length > MvccLimits.MAX_SHORT_KEY_BYTES + ROW_KEY_OVERHEAD_BYTES
        ? rowKey.length
        : 0;
  }
}
