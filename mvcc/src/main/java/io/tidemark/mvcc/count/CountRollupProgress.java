package io.tidemark.mvcc.count;

import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.CountIndexConfig;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * How far the runs of each level are built: for level 1 and up the revision at which the next run
 * begins. Runs that a compaction made useless are passed over.
 */
public final class CountRollupProgress {
  private static final byte[] KEY = "runs".getBytes(StandardCharsets.US_ASCII);

  private final long[] built;

  private CountRollupProgress(long[] built) {
    this.built = built;
  }

  public static byte[] key() {
    return KEY.clone();
  }

  static CountRollupProgress none(CountIndexConfig shape) {
    return new CountRollupProgress(new long[shape.levels()]);
  }

  public static CountRollupProgress decode(CountIndexConfig shape, byte @Nullable [] row) {
    if (row == null) {
      return none(shape);
    }
    if (row.length != shape.levels() * Long.BYTES) {
      throw new StorageException("the row of the runs has " + row.length + " bytes");
    }
    long[] built = new long[shape.levels()];
    for (int i = 0; i < built.length; i++) {
      built[i] = BigEndian.getLong(row, i * Long.BYTES);
    }
    return new CountRollupProgress(built);
  }

  byte[] encode() {
    byte[] row = new byte[built.length * Long.BYTES];
    for (int i = 0; i < built.length; i++) {
      BigEndian.putLong(row, i * Long.BYTES, built[i]);
    }
    return row;
  }

  public long built(int level) {
    return built[level - 1];
  }

  CountRollupProgress with(int level, long revision) {
    long[] next = Arrays.copyOf(built, built.length);
    next[level - 1] = revision;
    return new CountRollupProgress(next);
  }

  /** The highest level that has a run which begins at {@code revision}; 0 if none has. */
  public int levelAt(CountIndexConfig shape, long revision) {
    for (int level = built.length; level > 0; level--) {
      long revisions = shape.revisions(level);
      if (revision % revisions == 0 && revision + revisions <= built(level)) {
        return level;
      }
    }
    return 0;
  }
}
