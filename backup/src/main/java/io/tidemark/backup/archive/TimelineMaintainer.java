package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.clusterconfig.model.BackupConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

  private final Archive archive;
  private final BackupConfig config;
  private final TimelineWriter writer;

  /** The damage of each object that has been read. One that is overwritten becomes another key. */
  private final Map<ArchiveObject, Optional<String>> verified = new HashMap<>();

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
    List<ArchiveObject> snapshots = archive.list(Kind.SNAPSHOT, writer.timeline(), 0);
    ArchiveObject newest =
        snapshots.stream()
            .filter(snapshot -> snapshot.lastIndex() <= end.index())
            .max(ArchiveObject.OLDEST_FIRST)
            .orElse(null);
    if (newest == null) {
      return new Status(null, "timeline " + writer.timeline() + " has no snapshot");
    }
    List<ArchiveObject> segments =
        archive.list(Kind.SEGMENT, writer.timeline(), newest.lastIndex() + 1);
    List<ArchiveObject> needed = new ArrayList<>(List.of(newest));
    State state = end;
    for (int i = segments.size() - 1; i >= 0; i--) {
      if (segments.get(i).end().equals(state)) {
        needed.add(segments.get(i));
        state = segments.get(i).start();
      }
    }
    if (!state.equals(newest.end())) {
      return new Status(null, "no object leads to log entry " + state.index());
    }
    if (!needed.stream().allMatch(object -> object.keyId().equals(archive.currentKeyId()))) {
      return new Status(null, null);
    }
    List<String> problems = new ArrayList<>();
    Catalog catalog = new Catalog(writer.timeline(), List.of(newest), segments, Set.of());
    if (!Collections.disjoint(
        needed, new ArchiveVerifier(archive, catalog, problems::add).verifyOverlaps().damaged())) {
      return new Status(null, problems.get(0));
    }
    // An idle cluster keeps its snapshot, which can decay without the store noticing.
    if (writer.elapsedMillis() - verifiedSinceMillis > config.snapshotInterval().toMillis()) {
      verified.clear();
      verifiedSinceMillis = writer.elapsedMillis();
    }
    verified
        .keySet()
        .retainAll(Stream.concat(snapshots.stream(), needed.stream()).collect(Collectors.toSet()));
    for (ArchiveObject object : needed) {
      if (damage(object).isPresent()) {
        return new Status(null, damage(object).get());
      }
    }
    return new Status(newest, null);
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
    List<ArchiveObject> old =
        archive.list(Kind.SNAPSHOT, writer.timeline(), 0).stream()
            .filter(snapshot -> snapshot.elapsedMillis() < windowStart)
            .sorted(ArchiveObject.OLDEST_FIRST)
            .toList();
    if (old.isEmpty()) {
      return;
    }
    ArchiveObject kept = old.get(old.size() - 1);
    if ((old.size() == 1 && segmentsUpTo(kept, 1).isEmpty())
        || isOnBranch(kept)
        || damage(kept).isPresent()) {
      return;
    }
    // Snapshots go first, so that an interruption leaves none without its segments.
    List<ArchiveObject> expired = old.subList(0, old.size() - 1);
    do {
      for (ArchiveObject object : expired) {
        archive.delete(object);
      }
      expired = segmentsUpTo(kept, DELETE_PAGE_SIZE);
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
