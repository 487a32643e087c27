package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.backup.archive.Catalog.Chain;
import io.tidemark.clusterconfig.model.BackupConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the end of a {@link TimelineWriter} can be restored, and deletes the expired objects
 * of its timeline. Ages are {@linkplain ArchiveObject#elapsedMillis elapsed times}, which no wall
 * clock affects.
 *
 * <p>Confined to one thread; blocks on I/O.
 */
final class TimelineMaintainer {
  private static final int DELETE_PAGE_SIZE = 1000;
  private static final int MAX_VERIFIED_SNAPSHOTS = 100;

  private final Archive archive;
  private final BackupConfig config;
  private final TimelineWriter writer;

  /** The damage of recently read snapshots. One that is overwritten becomes another key. */
  private final Map<ArchiveObject, Optional<String>> verified = new HashMap<>();

  /** The segments from the newest snapshot up to this index have been read, and were intact. */
  private long verifiedIndex;

  /** The sum of their hash codes, which changes if one is overwritten. */
  private long verifiedHash;

  private long verifiedSinceMillis;

  /**
   * The result of a check.
   *
   * @param snapshot the newest snapshot, if it leads to the end with the current key alone
   * @param problem otherwise, what is missing or damaged; null if nothing was lost
   */
  record Status(@Nullable ArchiveObject snapshot, @Nullable String problem) {}

  TimelineMaintainer(Archive archive, BackupConfig config, TimelineWriter writer) {
    this.archive = archive;
    this.config = config;
    this.writer = writer;
    this.verifiedSinceMillis = writer.elapsedMillis();
  }

  /** Lists the objects that a restore of the end would use, and reads those that are new. */
  Status check() throws IOException {
    State end = writer.end();
    Catalog all = new Catalog(archive, writer.timeline());
    ArchiveObject newest =
        all.snapshots()
            .filter(snapshot -> snapshot.lastIndex() <= end.index())
            .max(ArchiveObject.OLDEST_FIRST)
            .orElse(null);
    if (newest == null) {
      return new Status(null, "timeline " + writer.timeline() + " has no snapshot");
    }
    Catalog catalog = all.from(newest.lastIndex());
    List<String> problems = new ArrayList<>();
    Chain chain =
        new ArchiveVerifier(archive, catalog, problems::add)
            .verifyOverlaps(Long.MAX_VALUE)
            .chainTo(end);
    if (chain == null || !chain.start().end().equals(newest.end())) {
      return new Status(
          null,
          problems.isEmpty()
              ? "no chain of objects leads to log entry " + end.index()
              : problems.get(0));
    }
    // An idle cluster keeps its snapshot, which can decay without the store noticing.
    if (writer.elapsedMillis() - verifiedSinceMillis > config.snapshotInterval().toMillis()) {
      verified.clear();
      verifiedIndex = 0;
      verifiedSinceMillis = writer.elapsedMillis();
    }
    return verify(catalog, chain, newest);
  }

  private Status verify(Catalog catalog, Chain chain, ArchiveObject snapshot) throws IOException {
    boolean[] hasCurrentKey = {snapshot.keyId().equals(archive.currentKeyId())};
    long[] hash = {0};
    catalog.walk(
        chain,
        snapshot,
        object -> {
          if (object.kind() == Kind.SEGMENT) {
            hasCurrentKey[0] &= object.keyId().equals(archive.currentKeyId());
            hash[0] += object.lastIndex() <= verifiedIndex ? object.hashCode() : 0;
          }
          return true;
        });
    if (!hasCurrentKey[0]) {
      return new Status(null, null);
    }
    Optional<String> damage = damage(snapshot);
    if (damage.isPresent()) {
      return new Status(null, damage.get());
    }
    if (hash[0] != verifiedHash) {
      verifiedIndex = 0;
      verifiedHash = 0;
    }
    try {
      catalog.walk(
          chain,
          snapshot,
          object -> {
            if (object.kind() == Kind.SEGMENT && object.lastIndex() > verifiedIndex) {
              archive.verify(object);
              verifiedIndex = object.lastIndex();
              verifiedHash += object.hashCode();
            }
            return true;
          });
      return new Status(snapshot, null);
    } catch (DamagedArchiveException e) {
      return new Status(null, e.getMessage());
    }
  }

  private Optional<String> damage(ArchiveObject object) throws IOException {
    Optional<String> damage = verified.get(object);
    if (damage == null) {
      try {
        archive.verify(object);
        damage = Optional.empty();
      } catch (DamagedArchiveException e) {
        damage = Optional.of(String.valueOf(e.getMessage()));
      }
      if (verified.size() == MAX_VERIFIED_SNAPSHOTS) {
        verified.clear();
      }
      verified.put(object, damage);
    }
    return damage;
  }

  /**
   * Deletes what precedes the newest snapshot that is older than the retention window, once that
   * snapshot is known to replace it.
   */
  void deleteExpired() throws IOException {
    long windowStart = writer.elapsedMillis() - config.retention().toMillis();
    Listing snapshots = archive.list(Kind.SNAPSHOT, writer.timeline(), 0);
    Predicate<ArchiveObject> isOld = snapshot -> snapshot.elapsedMillis() < windowStart;
    ArchiveObject kept =
        snapshots.stream().filter(isOld).max(ArchiveObject.OLDEST_FIRST).orElse(null);
    if (kept == null) {
      return;
    }
    Iterator<ArchiveObject> older =
        snapshots.stream()
            .filter(s -> isOld.test(s) && ArchiveObject.OLDEST_FIRST.compare(s, kept) < 0)
            .iterator();
    if ((!older.hasNext() && segmentsUpTo(kept, 1).isEmpty())
        || isOnBranch(kept)
        || damage(kept).isPresent()) {
      return;
    }
    // Snapshots go first, so that an interruption leaves none without its segments.
    while (older.hasNext()) {
      archive.delete(older.next());
    }
    List<ArchiveObject> expired;
    do {
      expired = segmentsUpTo(kept, DELETE_PAGE_SIZE);
      for (ArchiveObject object : expired) {
        archive.delete(object);
      }
    } while (!expired.isEmpty() && !Thread.currentThread().isInterrupted());
  }

  /** Returns whether a segment bypasses a snapshot, as it does one of a deposed leader. */
  private boolean isOnBranch(ArchiveObject snapshot) throws IOException {
    return archive
        .list(Kind.SEGMENT, writer.timeline(), snapshot.lastIndex() + 1, DELETE_PAGE_SIZE)
        .stream()
        .anyMatch(
            s -> s.start().index() <= snapshot.lastIndex() && !s.start().equals(snapshot.end()));
  }

  private List<ArchiveObject> segmentsUpTo(ArchiveObject snapshot, int limit) throws IOException {
    return archive.list(Kind.SEGMENT, writer.timeline(), 0, limit).stream()
        .filter(segment -> segment.lastIndex() <= snapshot.lastIndex())
        .toList();
  }
}
