package io.tidemark.mvcc.schema;

import com.google.common.primitives.Longs;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The metadata row with the last revision that may have an event which {@code keys} and {@code
 * history} do not show: a key that is created and deleted in one revision has rows only in {@code
 * events}. The row is absent until there is such a revision.
 */
public final class UnindexedRevision {
  private UnindexedRevision() {}

  public static byte[] key() {
    return "unindexed".getBytes(StandardCharsets.US_ASCII);
  }

  public static long decode(byte @Nullable [] row) {
    return row == null ? 0 : BigEndian.getLong(row, 0);
  }

  public static byte[] encode(long revision) {
    return Longs.toByteArray(revision);
  }
}
