package io.tidemark.statemachine.stamp;

import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the REVISION table. Results do not depend on how far physical compaction has come. Blocks
 * on disk I/O.
 *
 * <p>Times are stored as the members reported them, so they can decrease from one revision to the
 * next. Forcing them to increase would let one wrong clock falsify all later times.
 */
public final class StampTable {
  /** The largest difference between the members' clocks for which {@link #revisionAt} is exact. */
  private static final long MAX_CLOCK_SKEW_MILLIS = TimeUnit.MINUTES.toMillis(5);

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
   * Returns the revision that was current at a time: the last one before the first revision with a
   * later time. Empty if that revision is compacted, or cannot be determined because revisions have
   * no time.
   *
   * @param nowMillis the present, at least {@code timeMillis}. A later stamp comes from a wrong
   *     clock; its revisions count as made before {@code timeMillis} only if a following revision
   *     was.
   */
  public static OptionalLong revisionAt(ReadView view, long timeMillis, long nowMillis) {
    Search search = new Search(timeMillis, nowMillis, view.compactRevision() <= 1 ? 1 : 0);
    forEach(view, skipTo(view, timeMillis - MAX_CLOCK_SKEW_MILLIS), search);
    boolean isKnown =
        search.revision == view.revision()
            || (search.revision != 0 && find(view, search.revision + 1) != null);
    return isKnown ? OptionalLong.of(search.revision) : OptionalLong.empty();
  }

  /**
   * Finds a late revision with at most the given time by binary search, or else returns the oldest.
   */
  private static long skipTo(ReadView view, long timeMillis) {
    long low = oldestRevision(view);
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

  private static long oldestRevision(ReadView view) {
    return Math.max(1, view.compactRevision());
  }

  private static final class Search implements Predicate<RevisionStamp> {
    private final long timeMillis;
    private final long nowMillis;

    /** The result so far, or 0 for none. Revision 1 is the empty store, which has no stamp. */
    long revision;

    Search(long timeMillis, long nowMillis, long revision) {
      this.timeMillis = timeMillis;
      this.nowMillis = nowMillis;
      this.revision = revision;
    }

    @Override
    public boolean test(RevisionStamp stamp) {
      if (stamp.timeMillis() > timeMillis) {
        return stamp.timeMillis() > nowMillis;
      }
      revision = stamp.last();
      return true;
    }
  }
}
