package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The objects of one timeline, each list ordered by last index. Its {@link #chains} decide both
 * what is listed and what can be restored.
 *
 * <p>Segments normally follow each other exactly. A late upload of a deposed leader adds a branch
 * with the same entries, and a chain follows the longest branch. A copy of the cluster adds one
 * with other entries, which {@link ArchiveVerifier} finds.
 *
 * @param damaged the objects of these lists that are known to be unreadable, or to contradict
 *     another
 */
public record Catalog(
    String timeline,
    List<ArchiveObject> snapshots,
    List<ArchiveObject> segments,
    Set<ArchiveObject> damaged) {
  public Catalog {
    snapshots = List.copyOf(snapshots);
    segments = List.copyOf(segments);
    damaged = Set.copyOf(damaged);
  }

  /**
   * A snapshot and the segments that follow it without a gap. Every revision from the snapshot's to
   * the end can be restored.
   *
   * @param snapshots that snapshot, and the later ones at the end of one of the segments
   */
  public record Chain(List<ArchiveObject> snapshots, List<ArchiveObject> segments) {
    /** Returns the first snapshot, whose revision and time are the oldest restorable point. */
    public ArchiveObject start() {
      return snapshots.get(0);
    }

    /** Returns the last object, whose revision and time are the newest restorable point. */
    public ArchiveObject end() {
      return segments.isEmpty() ? start() : segments.get(segments.size() - 1);
    }
  }

  /** Returns a copy in which further objects are known to be unreadable. */
  Catalog withDamaged(Set<ArchiveObject> objects) {
    return new Catalog(
        timeline,
        snapshots,
        segments,
        Stream.concat(damaged.stream(), objects.stream()).collect(Collectors.toSet()));
  }

  /** Returns the chains that together cover all restorable points, oldest first. */
  public List<Chain> chains() {
    // For each state, the next segment of the longest path from it, and where that path ends.
    Map<State, ArchiveObject> next = new HashMap<>();
    Map<State, Long> reach = new HashMap<>();
    for (int i = segments.size() - 1; i >= 0; i--) {
      ArchiveObject segment = segments.get(i);
      long index = reach.getOrDefault(segment.end(), segment.lastIndex());
      if (!damaged.contains(segment)
          && segment.firstIndex() <= segment.lastIndex()
          && index > reach.getOrDefault(segment.start(), -1L)) {
        next.put(segment.start(), segment);
        reach.put(segment.start(), index);
      }
    }
    List<ArchiveObject> intact = snapshots.stream().filter(s -> !damaged.contains(s)).toList();
    List<Chain> chains = new ArrayList<>();
    long coveredIndex = -1;
    for (ArchiveObject snapshot : intact) {
      long index = reach.getOrDefault(snapshot.end(), snapshot.lastIndex());
      if (index > coveredIndex) {
        coveredIndex = index;
        List<ArchiveObject> path =
            Stream.iterate(next.get(snapshot.end()), Objects::nonNull, s -> next.get(s.end()))
                .toList();
        Set<State> states =
            Stream.concat(Stream.of(snapshot), path.stream())
                .map(ArchiveObject::end)
                .collect(Collectors.toSet());
        chains.add(new Chain(intact.stream().filter(s -> states.contains(s.end())).toList(), path));
      }
    }
    return chains;
  }

  /** Returns the segments that follow from a snapshot, and share an index with another such one. */
  List<ArchiveObject> overlappingSegments() {
    Set<State> reached =
        snapshots.stream().map(ArchiveObject::end).collect(Collectors.toCollection(HashSet::new));
    List<ArchiveObject> reachable = new ArrayList<>();
    Set<ArchiveObject> overlapping = new HashSet<>();
    for (ArchiveObject segment : segments) {
      if (reached.contains(segment.start())) {
        reached.add(segment.end());
        for (int i = reachable.size() - 1;
            i >= 0 && reachable.get(i).lastIndex() >= segment.firstIndex();
            i--) {
          overlapping.add(reachable.get(i));
          overlapping.add(segment);
        }
        reachable.add(segment);
      }
    }
    return reachable.stream().filter(overlapping::contains).toList();
  }

  /** Returns why a chain does not lead to the later objects, or null if there are none. */
  @Nullable String gapAfter(Chain chain) {
    ArchiveObject end = chain.end();
    ArchiveObject later =
        Stream.concat(segments.stream(), snapshots.stream())
            .filter(object -> object.lastIndex() > end.lastIndex())
            .findFirst()
            .orElse(null);
    if (later == null) {
      return null;
    }
    if (damaged.contains(later)) {
      return later.name() + " cannot be used, for the reason reported above";
    }
    long lastMissing =
        later.kind() == ArchiveObject.Kind.SNAPSHOT ? later.lastIndex() : later.start().index();
    return lastMissing > end.lastIndex()
        ? "log entries %d to %d are missing between %s and %s"
            .formatted(end.lastIndex() + 1, lastMissing, end.name(), later.name())
        : later.name() + " does not continue the history of " + end.name();
  }

  /** Returns the snapshots, followed by the segments. */
  public List<ArchiveObject> objects() {
    return Stream.concat(snapshots.stream(), segments.stream()).toList();
  }

  /** Returns the stored size of all objects. */
  public long bytes() {
    return objects().stream().mapToLong(ArchiveObject::size).sum();
  }
}
