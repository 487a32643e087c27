package io.tidemark.backup.archive;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The objects of one timeline, each list ordered by last index.
 *
 * <p>Segments normally follow each other exactly. They overlap only if the upload of a deposed
 * leader arrives late, which is harmless because both hold committed entries.
 */
public record Catalog(
    String timeline, List<ArchiveObject> snapshots, List<ArchiveObject> segments) {
  public Catalog {
    snapshots = List.copyOf(snapshots);
    segments = List.copyOf(segments);
  }

  /**
   * A snapshot and the segments that follow it without a gap. Every revision from the snapshot's to
   * the end can be restored.
   *
   * @param gap describes the missing entries after the end, or is null if the timeline has no later
   *     segment
   */
  public record Chain(ArchiveObject snapshot, List<ArchiveObject> segments, @Nullable String gap) {
    /** Returns the last object, whose revision and time are the newest restorable point. */
    public ArchiveObject end() {
      return segments.isEmpty() ? snapshot : segments.get(segments.size() - 1);
    }
  }

  /** Returns the longest chain that starts with a snapshot. */
  Chain chainFrom(ArchiveObject snapshot) {
    List<ArchiveObject> chain = new ArrayList<>();
    ArchiveObject end = snapshot;
    ArchiveObject unreached = null;
    for (ArchiveObject segment : segments) {
      if (segment.lastIndex() <= end.lastIndex()) {
        continue;
      }
      if (segment.firstIndex() <= end.lastIndex() + 1) {
        chain.add(segment);
        end = segment;
        unreached = null;
      } else if (unreached == null) {
        unreached = segment;
      }
    }
    String gap =
        unreached == null
            ? null
            : "log entries "
                + (end.lastIndex() + 1)
                + " to "
                + (unreached.firstIndex() - 1)
                + " are missing between "
                + end.name()
                + " and "
                + unreached.name();
    return new Chain(snapshot, chain, gap);
  }

  /** Returns the chains that together cover all restorable points, oldest first. */
  public List<Chain> chains() {
    List<Chain> chains = new ArrayList<>();
    long coveredIndex = -1;
    for (ArchiveObject snapshot : snapshots) {
      if (snapshot.lastIndex() > coveredIndex) {
        Chain chain = chainFrom(snapshot);
        chains.add(chain);
        coveredIndex = chain.end().lastIndex();
      }
    }
    return chains;
  }

  /** Returns the stored size of all objects. */
  public long bytes() {
    return Stream.concat(snapshots.stream(), segments.stream())
        .mapToLong(ArchiveObject::size)
        .sum();
  }
}
