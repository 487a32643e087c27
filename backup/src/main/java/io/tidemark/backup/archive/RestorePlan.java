package io.tidemark.backup.archive;

import io.tidemark.backup.archive.Catalog.Chain;
import io.tidemark.statemachine.stamp.LogDigest;
import io.tidemark.statemachine.stamp.TimeSearch;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The objects that lead to a point in a timeline.
 *
 * @param segments those that follow the snapshot, up to the one in which the point lies
 * @param lastIndex no later entry is applied
 * @param revision no later revision is created
 */
public record RestorePlan(
    ArchiveObject snapshot, List<ArchiveObject> segments, long lastIndex, long revision) {
  /**
   * Finds a point in the chains of a catalog. For a time, this reads the segments in which that
   * time may lie.
   *
   * @throws IOException with a user-facing message, which has the nearest point that can be
   *     restored
   */
  public static RestorePlan find(Archive archive, Catalog catalog, RestorePoint point)
      throws IOException {
    List<Chain> chains = catalog.chains();
    if (chains.isEmpty()) {
      throw new IOException("cannot restore " + point + ": no snapshot can be read");
    }
    if (!point.time().equals(Instant.MAX)) {
      return findTime(archive, catalog, chains, point);
    }
    Chain chain = last(chains, candidate -> candidate.start().revision() <= point.revision());
    if (chain == null
        || (point.equals(RestorePoint.LATEST)
            ? catalog.gapAfter(chain) != null
            : chain.end().revision() < point.revision())) {
      throw unreachable(catalog, chain, point);
    }
    return of(chain, Long.MAX_VALUE, point.revision());
  }

  private static RestorePlan findTime(
      Archive archive, Catalog catalog, List<Chain> chains, RestorePoint point) throws IOException {
    long time = point.time().toEpochMilli();
    TimeSearch search = new TimeSearch(time, Math.max(time, System.currentTimeMillis()));
    for (Chain chain : chains) {
      long[] previous = {chain.start().time().toEpochMilli()};
      boolean isOpen = search.add(chain.start().lastIndex(), previous[0]);
      for (int i = 0; isOpen && i < chain.segments().size(); i++) {
        ArchiveObject segment = chain.segments().get(i);
        long end = segment.time().toEpochMilli();
        if (!segment.isOrdered() || (previous[0] <= time && time < end)) {
          archive.readSegment(
              segment,
              (index, entry) -> {
                if (!entry.commands().isEmpty()) {
                  previous[0] = LogDigest.timeAfter(previous[0], entry.commands());
                  search.add(index, previous[0]);
                }
                return true;
              });
        }
        previous[0] = end;
        isOpen = search.add(segment.lastIndex(), end);
      }
    }
    long next = search.result();
    Chain chain = last(chains, candidate -> candidate.start().lastIndex() < next);
    if (chain != null && next <= chain.end().lastIndex()) {
      return of(chain, next - 1, Long.MAX_VALUE);
    }
    // The archive does not have the next change, so only the listed times are certain.
    for (Chain candidate : chains) {
      for (ArchiveObject bound : List.of(candidate.end(), candidate.start())) {
        if (bound.time().toEpochMilli() == time) {
          return of(candidate, bound.lastIndex(), Long.MAX_VALUE);
        }
      }
    }
    throw unreachable(catalog, chain, point);
  }

  private static RestorePlan of(Chain chain, long lastIndex, long revision) {
    ArchiveObject snapshot =
        Objects.requireNonNull(
            last(chain.snapshots(), s -> s.lastIndex() <= lastIndex && s.revision() <= revision));
    List<ArchiveObject> segments = new ArrayList<>();
    ArchiveObject reached = snapshot;
    for (ArchiveObject segment : chain.segments()) {
      if (segment.lastIndex() > snapshot.lastIndex()
          && reached.lastIndex() < lastIndex
          && reached.revision() <= revision) {
        segments.add(segment);
        reached = segment;
      }
    }
    return new RestorePlan(snapshot, segments, lastIndex, revision);
  }

  /** Describes why a point is after the end of a chain, or before the first one if that is null. */
  private static IOException unreachable(
      Catalog catalog, @Nullable Chain chain, RestorePoint point) {
    String cause =
        chain == null
            ? "the oldest restorable point is " + describe(catalog.chains().get(0).start())
            : Objects.requireNonNullElse(
                    catalog.gapAfter(chain),
                    "the archive ends earlier (it also does if the cluster has been idle since)")
                + "; the last restorable point is "
                + describe(chain.end());
    return new IOException("cannot restore " + point + ": " + cause);
  }

  private static String describe(ArchiveObject object) {
    return "revision " + object.revision() + " at " + object.time();
  }

  private static <T> @Nullable T last(List<T> list, Predicate<T> filter) {
    return list.stream().filter(filter).reduce((first, second) -> second).orElse(null);
  }

  /**
   * Identifies the state that a plan for a revision, or for the latest state, leads to. It stays
   * the same while the archive grows, once the archive has a later revision.
   */
  public long stateId() {
    ArchiveObject end = segments.isEmpty() ? snapshot : segments.get(segments.size() - 1);
    return end.revision() > revision ? end.end().hash() + revision : end.end().hash();
  }
}
