package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Determines which keys each revision created or deleted, and writes them to the {@code count}
 * column family (as level 0 rollups), so that keys can be counted at a past revision. Changes must
 * be recorded in revision order. Not thread-safe.
 */
public final class KeyCountDeltas {
  private final CountRollupRowWriter rows;
  private final NavigableMap<ByteString, Integer> deltas = new TreeMap<>(KeyComparator::compare);
  private long revision;

  public KeyCountDeltas(int run, BiConsumer<byte[], byte[]> rows) {
    this.rows = new CountRollupRowWriter(0, run, 0, rows);
  }

  /**
   * Records one change.
   *
   * @param existedBefore whether the key existed at the previous revision
   * @param existsAfter whether the key exists after the change
   */
  public void record(long main, ByteString key, boolean existedBefore, boolean existsAfter) {
    if (main != revision) {
      finish();
      revision = main;
    }
    if (existedBefore == existsAfter) {
      deltas.remove(key);
    } else {
      deltas.put(key, existsAfter ? 1 : -1);
    }
  }

  /** Emits the rows of the last revision. */
  public void finish() {
    if (!deltas.isEmpty()) {
      deltas.forEach((key, delta) -> rows.add(revision, key.toByteArray(), delta));
      rows.finish();
      deltas.clear();
    }
  }
}
