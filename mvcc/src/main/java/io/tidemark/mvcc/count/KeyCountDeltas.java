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
  private final NavigableMap<ByteString, Integer> nets = new TreeMap<>(KeyComparator::compare);
  private long revision;

  public KeyCountDeltas(BiConsumer<byte[], byte[]> rows) {
    this.rows = new CountRollupRowWriter(0, rows);
  }

  /**
   * One change.
   *
   * @param before whether the key was there one revision earlier
   * @param after whether it is there after the change
   */
  public void change(long main, ByteString key, boolean before, boolean after) {
    if (main != revision) {
      finish();
      revision = main;
    }
    if (before == after) {
      nets.remove(key);
    } else {
      nets.put(key, after ? 1 : -1);
    }
  }

  /** Ends the last revision. */
  public void finish() {
    if (!nets.isEmpty()) {
      nets.forEach((key, net) -> rows.add(revision, key.toByteArray(), net));
      rows.finish();
      nets.clear();
    }
  }
}
