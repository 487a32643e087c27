package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.Catalog.Chain;
import io.tidemark.statemachine.stamp.LogDigest;
import io.tidemark.statemachine.stamp.TimeSearch;
import java.io.IOException;
import java.util.List;

/**
 * Runs a {@link TimeSearch} over an archive. A wrong clock can repeat a time anywhere, so this
 * lists the whole timeline. It reads only the segments in which the times pass the given one or
 * decrease.
 *
 * <p>Used once, by one thread; blocks on I/O.
 */
final class ArchiveTimeSearch {
  private final Archive archive;
  private final Catalog catalog;
  private final RestorePoint point;
  private final long timeMillis;
  private final TimeSearch<Position> search;
  private long previousMillis;
  private long previousRevision;

  /**
   * The place before a log entry. Without applying the log, its revision is known only to lie
   * between those of two names.
   *
   * @param snapshot one of the entry's chain that is not after the entry
   * @param minRevision 0 before the first chain
   */
  private record Position(long index, ArchiveObject snapshot, long minRevision, long maxRevision) {
    String describe() {
      if (minRevision == 0) {
        return "a revision before the archive begins";
      }
      return minRevision == maxRevision
          ? "revision " + minRevision
          : "a revision from " + minRevision + " to " + maxRevision;
    }
  }

  ArchiveTimeSearch(Archive archive, Catalog catalog, RestorePoint point) {
    this.archive = archive;
    this.catalog = catalog;
    this.point = point;
    this.timeMillis = point.time().toEpochMilli();
    this.search = new TimeSearch<>(timeMillis, Math.max(timeMillis, System.currentTimeMillis()));
  }

  /** Returns the plan for the time, or throws if it is ambiguous or in none of the chains. */
  RestorePlan find(List<Chain> chains) throws IOException {
    ArchiveObject[] snapshot = {chains.get(0).start()};
    for (Chain chain : chains) {
      catalog.walk(
          chain,
          chain.start(),
          object -> {
            if (object.kind() == Kind.SNAPSHOT) {
              snapshot[0] = object;
            }
            if (object.kind() == Kind.SEGMENT || object.equals(chain.start())) {
              add(object, snapshot[0]);
            }
            return true;
          });
    }
    List<Position> candidates =
        search.finish(
            new Position(Long.MAX_VALUE, snapshot[0], previousRevision, previousRevision));
    Position next = candidates.get(0);
    // A read of the past does not see a clock that was wrong only between two revisions either.
    if (candidates.size() > 1
        && next.minRevision != candidates.get(candidates.size() - 1).maxRevision) {
      throw new IOException(search.describeAmbiguity(Position::describe));
    }
    Chain chain = RestorePlan.last(chains, candidate -> candidate.start().lastIndex() < next.index);
    if (chain != null && next.index <= chain.end().lastIndex()) {
      ArchiveObject from =
          next.snapshot.lastIndex() > chain.start().lastIndex() ? next.snapshot : chain.start();
      return RestorePlan.of(catalog, chain, from, next.index - 1, Long.MAX_VALUE);
    }
    // The archive does not have the next change, so only the listed times are certain.
    for (Chain candidate : chains) {
      for (ArchiveObject bound : List.of(candidate.end(), candidate.start())) {
        if (bound.time().toEpochMilli() == timeMillis) {
          return RestorePlan.of(
              catalog, candidate, candidate.start(), bound.lastIndex(), Long.MAX_VALUE);
        }
      }
    }
    throw RestorePlan.unreachable(catalog, chains, chain, point);
  }

  private void add(ArchiveObject object, ArchiveObject snapshot) throws IOException {
    long endMillis = object.time().toEpochMilli();
    if (object.kind() == Kind.SEGMENT
        && (!object.isOrdered() || (previousMillis <= timeMillis && timeMillis < endMillis))) {
      archive.readSegment(
          object,
          (index, entry) -> {
            if (!entry.commands().isEmpty()) {
              previousMillis = LogDigest.timeAfter(previousMillis, entry.commands());
              long maxRevision =
                  index == object.firstIndex() ? previousRevision : object.revision();
              search.add(
                  new Position(index, snapshot, previousRevision, maxRevision), previousMillis);
            }
            return true;
          });
    }
    search.add(
        new Position(object.lastIndex(), snapshot, previousRevision, object.revision()), endMillis);
    previousMillis = endMillis;
    previousRevision = object.revision();
  }
}
