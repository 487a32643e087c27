package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.statemachine.stamp.LogDigest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reads the objects of one timeline to find out what can be restored. Needs no temporary files.
 * Used once, by one thread; blocks on I/O.
 */
public final class ArchiveVerifier {
  private final Archive archive;
  private final ArchiveListener listener;
  private final Set<ArchiveObject> read = new HashSet<>();

  private Catalog catalog;
  private long remainingBytes;

  private record LastEntry(ArchiveObject segment, long checksum) {}

  public ArchiveVerifier(Archive archive, Catalog catalog, ArchiveListener listener) {
    this.archive = archive;
    this.catalog = catalog;
    this.listener = listener;
  }

  /** Reads every object, reports gaps, damage and forks, and returns what remains. */
  public Catalog verifyAll() throws IOException {
    catalog.chains().stream()
        .map(catalog::gapAfter)
        .filter(Objects::nonNull)
        .forEach(listener::onProblem);
    verifyOverlaps();
    readAll(catalog.objects().stream().filter(object -> !read.contains(object)).toList());
    return catalog;
  }

  /**
   * Returns the same chains as {@link #verifyAll}, but reads only one intact snapshot of each.
   * Without a key file, encrypted objects are taken to be intact.
   */
  public Catalog verifyChains() throws IOException {
    verifyOverlaps();
    while (true) {
      List<ArchiveObject> unread =
          catalog.chains().stream()
              .flatMap(chain -> Stream.concat(Stream.of(chain.start()), chain.segments().stream()))
              .filter(object -> !read.contains(object) && !archive.needsKeyFile(object))
              .distinct()
              .toList();
      if (unread.isEmpty()) {
        return catalog;
      }
      readAll(unread);
    }
  }

  /**
   * Reads only the segments that overlap, and returns a catalog without those that contradict each
   * other. Nothing in the archive tells which of two histories is the wanted one.
   */
  Catalog verifyOverlaps() throws IOException {
    // Segments are read in the order of their ends, so later ones have the last entries of earlier.
    Map<Long, List<LastEntry>> lastEntries = new HashMap<>();
    Set<ArchiveObject> unusable = new HashSet<>();
    Set<State> forkedStates = new HashSet<>();
    for (ArchiveObject segment : catalog.overlappingSegments()) {
      if (archive.needsKeyFile(segment)) {
        continue;
      }
      read.add(segment);
      Set<ArchiveObject> contradicted = new LinkedHashSet<>();
      Map<Long, LastEntry> last = new HashMap<>();
      try {
        archive.readSegment(
            segment,
            (index, entry) -> {
              long checksum = LogDigest.checksumOf(index, entry.commands());
              lastEntries.getOrDefault(index, List.of()).stream()
                  .filter(other -> other.checksum != checksum)
                  .forEach(other -> contradicted.add(other.segment));
              // An entry without commands looks the same in every history.
              if (!entry.commands().isEmpty()) {
                last.clear();
              }
              last.put(index, new LastEntry(segment, checksum));
              return true;
            });
      } catch (DamagedArchiveException e) {
        listener.onProblem(String.valueOf(e.getMessage()));
        unusable.add(segment);
        continue;
      }
      last.forEach(
          (index, entry) -> lastEntries.computeIfAbsent(index, i -> new ArrayList<>()).add(entry));
      for (ArchiveObject other : contradicted) {
        // The rest of a fork follows from its first pair.
        if (!forkedStates.contains(other.start()) && !forkedStates.contains(segment.start())) {
          listener.onProblem(
              ("%s and %s were written by different copies of the cluster; to restore the history of"
                      + " one, move the other out of the archive")
                  .formatted(other.name(), segment.name()));
        }
        Collections.addAll(unusable, other, segment);
        Collections.addAll(forkedStates, other.end(), segment.end());
      }
    }
    catalog = catalog.withDamaged(unusable);
    return catalog;
  }

  private void readAll(List<ArchiveObject> objects) throws IOException {
    remainingBytes = objects.stream().mapToLong(ArchiveObject::size).sum();
    Set<ArchiveObject> damaged = new HashSet<>();
    for (ArchiveObject object : objects) {
      read.add(object);
      try {
        archive.verify(object);
      } catch (DamagedArchiveException e) {
        listener.onProblem(String.valueOf(e.getMessage()));
        damaged.add(object);
      }
      remainingBytes -= object.size();
      listener.onProgress(object.size(), remainingBytes);
    }
    catalog = catalog.withDamaged(damaged);
  }
}
