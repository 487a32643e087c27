package io.tidemark.mvcc.count;

import com.google.common.primitives.Longs;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.StoreState;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The oldest revision at which rollups can count keys. Rollups repeat the keys and only make counts
 * faster, so a store that is short of disk space deletes the older ones before their revisions are
 * compacted. A count below the floor scans its range.
 */
public final class CountRollupFloor {
  private static final byte[] KEY = "rollup_floor".getBytes(StandardCharsets.US_ASCII);

  private CountRollupFloor() {}

  public static byte[] key() {
    return KEY.clone();
  }

  public static long decode(byte @Nullable [] row) {
    return row == null ? -1 : Longs.fromByteArray(row);
  }

  /**
   * Deletes the rollups of all but the newest quarter of the revisions that have any. Lists in
   * progress read recent revisions, and stay fast. Only one thread may call this.
   *
   * @return false if there were none
   */
  public static boolean raise(RocksDbBackend backend) {
    StoreState state = StoreState.decode(backend.get(ColumnFamily.META, StoreState.key()));
    long oldest = Math.max(decode(backend.get(ColumnFamily.META, KEY)), state.compactRevision());
    if (oldest >= state.revision()) {
      return false;
    }
    long floor = state.revision() - (state.revision() - oldest) / 4;
    try (RowBatch batch = backend.newBatch()) {
      batch.put(ColumnFamily.META, key(), Longs.toByteArray(floor));
      deleteRollups(backend, batch, floor);
      backend.write(batch);
    }
    return true;
  }

  /**
   * Deletes the rollups that start at or below {@code revision}. A count at that revision or a
   * later one needs only the changes after it.
   */
  public static void deleteRollups(RocksDbBackend backend, RowBatch batch, long revision) {
    for (int level = 0; level <= backend.countIndexConfig().levels(); level++) {
      byte[] end = CountKeyCodec.rollupKey(level, revision + 1);
      batch.deleteRange(ColumnFamily.COUNT, CountKeyCodec.rollupKey(level, 0), end);
    }
  }
}
