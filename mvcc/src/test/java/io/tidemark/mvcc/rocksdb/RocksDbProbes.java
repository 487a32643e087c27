package io.tidemark.mvcc.rocksdb;

import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDBException;

/** Reads RocksDB's own counts of the work that a store does. */
public final class RocksDbProbes {
  private RocksDbProbes() {}

  /**
   * Returns the number of write batches since the database was opened, according to RocksDB's
   * statistics.
   */
  public static long writeCount(RocksDbBackend backend) {
    try {
      return Long.parseLong(
          backend.db.getMapProperty("rocksdb.dbstats").getOrDefault("db.user_writes_by_self", "0"));
    } catch (RocksDBException e) {
      throw RocksDbBackend.storageException("reading the write count", e);
    }
  }

  /** Returns how many tombstones {@code reads} steps over on this thread. */
  public static long countSkippedTombstones(RocksDbBackend backend, Runnable reads) {
    backend.db.setPerfLevel(PerfLevel.ENABLE_COUNT);
    try {
      backend.db.getPerfContext().reset();
      reads.run();
      return backend.db.getPerfContext().getInternalDeleteSkippedCount();
    } finally {
      backend.db.setPerfLevel(PerfLevel.DISABLE);
    }
  }
}
