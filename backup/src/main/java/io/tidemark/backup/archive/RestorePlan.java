package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.Catalog.Chain;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The objects that lead to a point in a timeline.
 *
 * @param catalog lists the objects
 * @param chain starts with the snapshot to load, and ends with the object in which the point lies
 * @param bytes the stored size of that snapshot and the segments
 * @param lastIndex no later entry is applied
 * @param revision no later revision is created
 */
public record RestorePlan(Catalog catalog, Chain chain, long bytes, long lastIndex, long revision) {
  /**
   * Finds a point in a catalog. For a revision or the latest state, this normally lists the
   * segments only from the preceding snapshot on.
   *
   * @throws IOException with a user-facing message, which has the nearest point that can be
   *     restored
   */
  static RestorePlan find(
      Archive archive, Catalog catalog, RestorePoint point, ArchiveListener listener)
      throws IOException {
    boolean isTime = !point.time().equals(Instant.MAX);
    long revision = point.revision();
    long fromIndex =
        isTime
            ? 0
            : catalog
                .snapshots()
                .filter(s -> catalog.isUsable(s) && s.revision() <= revision)
                .mapToLong(ArchiveObject::lastIndex)
                .max()
                .orElse(0);
    Catalog listed = catalog.from(fromIndex);
    ChainFinder finder = new ArchiveVerifier(archive, listed, listener).verifyOverlaps(revision);
    if (fromIndex > 0 && finder.hasUnjoinedSegment()) {
      // The snapshot may be on a branch, and only earlier objects can tell.
      listed = catalog;
      finder = new ArchiveVerifier(archive, listed, listener).verifyOverlaps(revision);
    }
    List<Chain> chains = finder.chains();
    if (chains.isEmpty()) {
      throw new IOException("cannot restore " + point + ": no snapshot can be read");
    }
    if (isTime) {
      return new ArchiveTimeSearch(archive, listed, point).find(chains);
    }
    Chain chain = last(chains, candidate -> candidate.start().revision() <= revision);
    if (chain == null
        || (point.equals(RestorePoint.LATEST)
            ? chain.next() != null
            : chain.end().revision() < revision)) {
      throw unreachable(catalog, chains, chain, point);
    }
    return of(listed, chain, chain.start(), Long.MAX_VALUE, revision);
  }

  /** Follows a chain from one of its snapshots before a point to that point. */
  static RestorePlan of(
      Catalog catalog, Chain chain, ArchiveObject from, long lastIndex, long revision)
      throws IOException {
    var path =
        new Catalog.Visitor() {
          ArchiveObject snapshot = from;
          ArchiveObject end = from;
          long size;

          @Override
          public boolean visit(ArchiveObject object) {
            if (object.kind() == Kind.SNAPSHOT) {
              snapshot = object;
              size = 0;
            } else if (object.firstIndex() > lastIndex) {
              return false;
            }
            end = object;
            size += object.size();
            return end.lastIndex() <= lastIndex && end.revision() <= revision;
          }
        };
    catalog.walk(chain, from, path);
    return new RestorePlan(
        catalog,
        new Chain(path.snapshot, path.end, chain.branches(), null),
        path.size,
        lastIndex,
        revision);
  }

  ArchiveObject snapshot() {
    return chain.start();
  }

  /** Visits the segments that follow the snapshot, up to the one in which the point lies. */
  void forEachSegment(Catalog.Visitor visitor) throws IOException {
    catalog.walk(
        chain, snapshot(), object -> object.kind() == Kind.SNAPSHOT || visitor.visit(object));
  }

  /** Describes why a point is after the end of a chain, or before the first one if that is null. */
  static IOException unreachable(
      Catalog catalog, List<Chain> chains, @Nullable Chain chain, RestorePoint point) {
    String cause =
        chain == null
            ? "the oldest restorable point is " + describe(chains.get(0).start())
            : Objects.requireNonNullElse(
                    catalog.gapAfter(chain),
                    "the archive ends earlier (it also does if the cluster has been idle since)")
                + "; the last restorable point is "
                + describe(chain.end())
                + "; to restore that point, use --to-revision "
                + chain.end().revision()
                + (catalog.gapAfter(chain) == null ? ", or backup restore --latest" : "");
    return new IOException("cannot restore " + point + ": " + cause);
  }

  private static String describe(ArchiveObject object) {
    return "revision " + object.revision() + " at " + object.time();
  }

  static <T> @Nullable T last(List<T> list, Predicate<T> filter) {
    return list.stream().filter(filter).reduce((first, second) -> second).orElse(null);
  }

  /**
   * Identifies the state that a plan for a revision, or for the latest state, leads to. It stays
   * the same while the archive grows, once the archive has a later revision.
   */
  public long stateId() {
    ArchiveObject end = chain.end();
    return end.revision() > revision ? end.end().hash() + revision : end.end().hash();
  }
}
