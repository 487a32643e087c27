package io.tidemark.statemachine.stamp;

import io.tidemark.mvcc.ReadView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link TimeSearch} over the REVISION table. The rows since a clock last went back take a
 * binary search. The earlier ones are scanned in steps, between which no view is held.
 *
 * <p>Used by one thread at a time; blocks on disk I/O.
 */
public final class RevisionSearch {
  private final long timeMillis;
  private final long nowMillis;
  private TimeSearch<Long> search;
  private long nextRevision;
  private @Nullable Result result;

  /**
   * The outcome of a search.
   *
   * @param revision the revision that was current at the time; 0 if it is ambiguous or compacted,
   *     or if revisions have no time
   * @param ambiguity the error message with the candidates, or null if there is only one
   */
  public record Result(long revision, @Nullable String ambiguity) {}

  /**
   * Starts a search.
   *
   * @param nowMillis the present, at least {@code timeMillis}
   */
  public RevisionSearch(long timeMillis, long nowMillis) {
    this.timeMillis = timeMillis;
    this.nowMillis = nowMillis;
    this.search = new TimeSearch<>(timeMillis, nowMillis);
  }

  /**
   * Scans at most {@code maxRows} rows, and returns the result, or null if another step is needed.
   *
   * @param view not older than that of the previous step
   */
  public @Nullable Result advance(ReadView view, int maxRows) {
    if (result != null) {
      return result;
    }
    if (nextRevision < StampTable.oldestRevision(view)) {
      // Compaction has overtaken the scan.
      search = new TimeSearch<>(timeMillis, nowMillis);
      nextRevision = StampTable.oldestRevision(view);
    }
    long ordered = LogDigest.load(view).orderedRevision();
    int[] rows = {0};
    StampTable.forEach(
        view,
        nextRevision,
        stamp -> {
          add(stamp);
          return stamp.last() < ordered && ++rows[0] < maxRows;
        });
    if (rows[0] == maxRows) {
      return null;
    }
    StampTable.forEach(
        view,
        StampTable.skipTo(view, nextRevision, timeMillis),
        stamp -> {
          add(stamp);
          return stamp.timeMillis() <= timeMillis;
        });
    result = finish(view);
    return result;
  }

  private void add(RevisionStamp stamp) {
    search.add(stamp.first() - 1, stamp.timeMillis());
    nextRevision = stamp.last() + 1;
  }

  private Result finish(ReadView view) {
    List<Long> candidates = search.finish(view.revision());
    if (candidates.size() > 1) {
      return new Result(
          0,
          search.describeAmbiguity(
              r -> r < view.compactRevision() ? "a compacted revision" : "revision " + r));
    }
    long revision = candidates.get(0);
    // Revision 1 is the empty store, which has no stamp.
    boolean isKnown =
        revision == 1 ? view.compactRevision() <= 1 : StampTable.find(view, revision) != null;
    return new Result(isKnown ? revision : 0, null);
  }
}
