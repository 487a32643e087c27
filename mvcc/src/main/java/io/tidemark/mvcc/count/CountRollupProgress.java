package io.tidemark.mvcc.count;

import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.CountIndexConfig;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Records, for each level from 1 up, the revision up to which rollups (summaries of the keys
 * created and deleted in a revision interval) are built. Intervals that were skipped because they
 * are compacted count as built. Immutable.
 */
public final class CountRollupProgress {
  private static final byte[] KEY = "rollup_progress".getBytes(StandardCharsets.US_ASCII);

  private final long[] builtUpTo;

  private CountRollupProgress(long[] builtUpTo) {
    this.builtUpTo = builtUpTo;
  }

  public static byte[] key() {
    return KEY.clone();
  }

  public static CountRollupProgress decode(CountIndexConfig indexConfig, byte @Nullable [] row) {
    if (row == null) {
      return new CountRollupProgress(new long[indexConfig.levels()]);
    }
    if (row.length != indexConfig.levels() * Long.BYTES) {
      throw new StorageException("invalid rollup progress row: " + row.length + " bytes");
    }
    long[] builtUpTo = new long[indexConfig.levels()];
    for (int i = 0; i < builtUpTo.length; i++) {
      builtUpTo[i] = BigEndian.getLong(row, i * Long.BYTES);
    }
    return new CountRollupProgress(builtUpTo);
  }

  byte[] encode() {
    byte[] row = new byte[builtUpTo.length * Long.BYTES];
    for (int i = 0; i < builtUpTo.length; i++) {
      BigEndian.putLong(row, i * Long.BYTES, builtUpTo[i]);
    }
    return row;
  }

  public long builtUpTo(int level) {
    return builtUpTo[level - 1];
  }

  CountRollupProgress with(int level, long revision) {
    long[] next = Arrays.copyOf(builtUpTo, builtUpTo.length);
    next[level - 1] = revision;
    return new CountRollupProgress(next);
  }

  /**
   * Returns the highest level with a built rollup that starts at {@code revision}, or 0 if there is
   * none.
   */
  public int levelAt(CountIndexConfig indexConfig, long revision) {
    for (int level = builtUpTo.length; level > 0; level--) {
      long revisions = indexConfig.revisionsPerRollup(level);
      if (revision % revisions == 0 && revision + revisions <= builtUpTo(level)) {
        return level;
      }
    }
    return 0;
  }
}
