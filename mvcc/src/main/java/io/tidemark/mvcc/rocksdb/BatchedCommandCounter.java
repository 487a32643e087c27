package io.tidemark.mvcc.rocksdb;

import com.google.common.primitives.Longs;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.nio.charset.StandardCharsets;

/**
 * Counts the commands that shared an entry with an earlier one. Together with the applied index,
 * that is the number of proposals. It is stored, so that the metrics survive a restart and agree
 * between members, as etcd's do. Written by the apply thread; {@link #get} is thread-safe.
 */
public final class BatchedCommandCounter {
  private static final byte[] ROW_KEY = "batched_commands".getBytes(StandardCharsets.US_ASCII);

  private volatile long total;

  /** Reads the count of an open store. Blocks on disk I/O. */
  public BatchedCommandCounter(RocksDbBackend backend) {
    byte[] row = backend.get(ColumnFamily.META, ROW_KEY);
    total = row == null ? 0 : Longs.fromByteArray(row);
  }

  public long get() {
    return total;
  }

  /** Adds the new count to the batch of an entry with this many commands. */
  public void add(RowBatch batch, int commands) {
    if (commands > 1) {
      long next = total + commands - 1;
      batch.put(ColumnFamily.META, ROW_KEY, Longs.toByteArray(next));
      total = next;
    }
  }
}
