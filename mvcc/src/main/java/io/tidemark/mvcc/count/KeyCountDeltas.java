package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Finds out which keys came to be or ceased to be in each revision and makes the rows of level 0.
 * Changes come in their order. One thread.
 */
public final class KeyCountDeltas {
  private final CountRollupRowWriter rows;
  private final NavigableMap<ByteString, Integer> deltas = new TreeMap<>(KeyComparator::compare);
  private long revision;

  public KeyCountDeltas(BiConsumer<byte[], byte[]> rows) {
    this.rows = new CountRollupRowWriter(0, rows);
  }

  /**
   * One change.
   *
   * @param existedBefore whether the key was there one revision earlier
   * @param existsAfter whether it is there after the change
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

  /** Ends the last revision. */
  public void finish() {
    if (!deltas.isEmpty()) {
      deltas.forEach((key, delta) -> rows.add(revision, key.toByteArray(), delta));
      rows.finish();
      deltas.clear();
    }
  }
}
