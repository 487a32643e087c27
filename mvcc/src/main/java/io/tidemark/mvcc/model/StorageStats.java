package io.tidemark.mvcc.model;

/**
 * Statistics of RocksDB. The counts start at 0 when the store is opened.
 *
 * @param level0Files the highest number of L0 files in any column family
 * @param pendingCompactionBytes RocksDB's estimate of the bytes that compactions have to rewrite
 * @param blockCacheHits the lookups of data, index and filter blocks that the block cache served
 * @param blockCacheMisses the lookups that read a file
 * @param stallMicros the microseconds for which RocksDB has blocked writes
 * @param visitedRows the rows that reads have looked up or passed, including deleted ones
 */
public record StorageStats(
    long level0Files,
    long pendingCompactionBytes,
    long blockCacheHits,
    long blockCacheMisses,
    long stallMicros,
    long visitedRows) {
  /** The statistics of a closed store. */
  public static final StorageStats NONE = new StorageStats(0, 0, 0, 0, 0, 0);
}
