package io.tidemark.mvcc.read;

import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Skips keys that are invisible at a revision without reading them, by a binary search over counts.
 *
 * <p>The bounds that it tries are the prefixes of the last key that was read, each with another
 * final byte. After {@code a/123}, those are {@code a/124}, {@code a/125}, then {@code a/13} and so
 * on. The best one leads into the prefix of the next visible key, so a search that is repeated from
 * there gains at least one more byte of it.
 */
final class VisibleKeySearch {
  private static final int BYTE_VALUES = 256;

  private VisibleKeySearch() {}

  /**
   * Returns a part of {@code range} that has all its visible keys after {@code last}, or null if
   * there are none.
   */
  static @Nullable KeyRange skipInvisible(
      StoreReader reader, long revision, KeyRange range, byte[] last, boolean descending) {
    KeyRange best = range.after(UnsafeByteOperations.unsafeWrap(last), descending);
    long visible = reader.count(best, revision);
    if (visible == 0) {
      return null;
    }
    long low = 0;
    long high = (long) BYTE_VALUES * last.length;
    while (low < high) {
      long middle = (low + high) / 2;
      KeyRange rest = rest(range, last, middle, descending);
      if (rest != null && reader.count(rest, revision) == visible) {
        best = rest;
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return best;
  }

  /**
   * Returns the part of the range beyond a bound, or null if that is past the last possible key.
   *
   * @param distance the greater, the farther the bound is from {@code last}
   */
  private static @Nullable KeyRange rest(
      KeyRange range, byte[] last, long distance, boolean descending) {
    byte[] prefix = Arrays.copyOf(last, last.length - (int) (distance / BYTE_VALUES));
    int own = Byte.toUnsignedInt(prefix[prefix.length - 1]);
    int step = (int) (distance % BYTE_VALUES);
    prefix[prefix.length - 1] =
        (byte) (descending ? Math.min(own, BYTE_VALUES - 1 - step) : Math.max(own, step));
    KeyRange passed = KeyRange.prefix(UnsafeByteOperations.unsafeWrap(prefix));
    if (descending) {
      return range.after(passed.key(), true);
    }
    return passed.isUnbounded() ? null : new KeyRange(passed.rangeEnd(), range.rangeEnd());
  }
}
