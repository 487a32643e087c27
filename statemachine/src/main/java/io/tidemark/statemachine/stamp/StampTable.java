package io.tidemark.statemachine.stamp;

import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the REVISION table. Results do not depend on how far physical compaction has come. Blocks
 * on disk I/O.
 *
 * <p>Times can decrease from one revision to the next; see {@link LogDigest#timeAfter}. Forcing
 * them to increase would let one wrong clock falsify all later times.
 */
public final class StampTable {

  private StampTable() {}

  /**
   * Returns the stamp of a revision, or null if the revision is compacted, is in the future or has
   * no time.
   */
  public static @Nullable RevisionStamp find(ReadView view, long revision) {
    RevisionStamp stamp = revision < view.compactRevision() ? null : ceiling(view, revision);
    return stamp != null && stamp.first() <= revision ? stamp : null;
  }

  /**
   * Returns the first stamp that ends at or after a revision and is not compacted, or null if there
   * is none.
   */
  public static @Nullable RevisionStamp ceiling(ReadView view, long revision) {
    List<RevisionStamp> found = new ArrayList<>(1);
    forEach(
        view,
        revision,
        stamp -> {
          found.add(stamp);
          return false;
        });
    return found.isEmpty() ? null : found.get(0);
  }

  /**
   * Visits the stamps from {@link #ceiling} on in ascending order, until the visitor returns false.
   */
  public static void forEach(ReadView view, long revision, Predicate<RevisionStamp> visitor) {
    view.tableScanFrom(
        SystemTable.REVISION,
        RevisionStamp.key(Math.max(revision, oldestRevision(view))),
        (key, value) -> visitor.test(RevisionStamp.decode(key, value)));
  }

  /**
   * Finds the last revision with at most the given time by binary search, or else returns {@code
   * from}, from which on the times must not decrease.
   */
  public static long skipTo(ReadView view, long from, long timeMillis) {
    long low = from;
    long high = view.revision();
    while (low < high) {
      long middle = (low + high + 1) >>> 1;
      RevisionStamp stamp = ceiling(view, middle);
      if (stamp != null && stamp.timeMillis() <= timeMillis) {
        low = stamp.last();
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  static long oldestRevision(ReadView view) {
    return Math.max(1, view.compactRevision());
  }
}
