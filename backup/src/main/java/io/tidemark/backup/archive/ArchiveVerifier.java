package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.backup.archive.Catalog.Chain;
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

/**
 * Reads the objects of one timeline to find out what can be restored. Needs no temporary files.
 * Used once, by one thread; blocks on I/O.
 */
public final class ArchiveVerifier {
  private final Archive archive;
  private final ArchiveListener listener;
  private final Catalog catalog;

  /**
   * What remains of a timeline.
   *
   * @param objects the number of listed objects
   * @param bytes their stored size
   * @param needsKeyFile whether some are encrypted, and no key file was given
   */
  public record Result(List<Chain> chains, long objects, long bytes, boolean needsKeyFile) {}

  private record LastEntry(ArchiveObject segment, long checksum) {}

  public ArchiveVerifier(Archive archive, Catalog catalog, ArchiveListener listener) {
    this.archive = archive;
    this.catalog = catalog;
    this.listener = listener;
  }

  /** Reads every object, reports gaps, damage and forks, and returns what remains. */
  public Result verifyAll() throws IOException {
    return verify(true);
  }

  /**
   * Returns the same chains as {@link #verifyAll}, but reads only one intact snapshot of each.
   * Without a key file, encrypted objects are taken to be intact.
   */
  public Result verifyChains() throws IOException {
    return verify(false);
  }

  private Result verify(boolean readsAll) throws IOException {
    ChainFinder listed = ChainFinder.scan(catalog, Long.MAX_VALUE);
    if (readsAll) {
      listed.chains().stream()
          .map(catalog::gapAfter)
          .filter(Objects::nonNull)
          .forEach(listener::onProblem);
    }
    markForks(listed);
    ChainFinder intact = new ChainFinder();
    long count = 0;
    boolean needsKeyFile = false;
    for (var objects = catalog.objects().iterator(); objects.hasNext(); count++) {
      ArchiveObject object = objects.next();
      needsKeyFile |= archive.needsKeyFile(object);
      boolean reads = readsAll || (intact.needs(object) && !archive.needsKeyFile(object));
      intact.add(object, catalog.isUsable(object) && (!reads || isIntact(object)));
      listener.onProgress(object.size(), Math.max(0, listed.bytes() - intact.bytes()));
    }
    return new Result(intact.chains(), count, intact.bytes(), needsKeyFile);
  }

  /**
   * Like {@link ChainFinder#scan}, but reads the segments that overlap, and leaves out those that
   * contradict each other. Nothing in the archive tells which of two histories is the wanted one.
   */
  ChainFinder verifyOverlaps(long revision) throws IOException {
    ChainFinder listed = ChainFinder.scan(catalog, revision);
    return markForks(listed) ? ChainFinder.scan(catalog, revision) : listed;
  }

  /** Returns whether any segment was marked as damaged. */
  private boolean markForks(ChainFinder listed) throws IOException {
    // Segments are read in the order of their ends, so later ones have the last entries of earlier.
    Map<Long, List<LastEntry>> lastEntries = new HashMap<>();
    Set<ArchiveObject> unusable = new HashSet<>();
    Set<State> forkedStates = new HashSet<>();
    for (ArchiveObject segment : listed.overlappingSegments()) {
      if (archive.needsKeyFile(segment)) {
        continue;
      }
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
    unusable.forEach(catalog::markDamaged);
    return !unusable.isEmpty();
  }

  private boolean isIntact(ArchiveObject object) throws IOException {
    try {
      archive.verify(object);
      return true;
    } catch (DamagedArchiveException e) {
      listener.onProblem(String.valueOf(e.getMessage()));
      return false;
    }
  }
}
