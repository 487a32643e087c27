package io.tidemark.mvcc.rocksdb;

import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;

/** Reads RocksDB's own counts of the work that a store does. */
public final class RocksDbProbes {
  private static final Pattern COUNTER = Pattern.compile("(\\w+) = (\\d+)");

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
    return perfCounters(backend, reads).getOrDefault("internal_delete_skipped_count", 0L);
  }

  /**
   * Returns the counters of RocksDB's {@code PerfContext} that {@code reads} raises on this thread.
   * They are parsed from its text, because RocksJava has no getters for those of iterators.
   */
  public static Map<String, Long> perfCounters(RocksDbBackend backend, Runnable reads) {
    backend.db.setPerfLevel(PerfLevel.ENABLE_COUNT);
    try {
      backend.db.getPerfContext().reset();
      reads.run();
      Map<String, Long> counters = new TreeMap<>();
      COUNTER
          .matcher(backend.db.getPerfContext().toString(/* excludeZeroCounters= */ true))
          .results()
          .forEach(match -> counters.put(match.group(1), Long.parseLong(match.group(2))));
      return counters;
    } finally {
      backend.db.setPerfLevel(PerfLevel.DISABLE);
    }
  }

  /** Returns a number that changes whenever a flush or a compaction changes what a read passes. */
  public static long superVersion(RocksDbBackend backend) {
    return backend.sumProperty("rocksdb.current-super-version-number", "reading a property");
  }

  /** Returns the tombstones of a column family. Those that a flush is moving may count twice. */
  public static long tombstones(RocksDbBackend backend, ColumnFamily family) {
    try {
      return backend.db.getLongProperty(
              backend.handle(family), "rocksdb.num-deletes-active-mem-table")
          + backend.db.getLongProperty(backend.handle(family), "rocksdb.num-deletes-imm-mem-tables")
          + backend.db.getPropertiesOfAllTables(backend.handle(family)).values().stream()
              .mapToLong(TableProperties::getNumDeletions)
              .sum();
    } catch (RocksDBException e) {
      throw new IllegalStateException(e);
    }
  }
}
