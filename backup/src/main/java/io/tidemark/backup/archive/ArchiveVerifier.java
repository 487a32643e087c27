package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.statemachine.stamp.LogDigest;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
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

  /** The last entry with commands of each segment, by index. */
  private final Map<Long, LastEntry> lastEntries = new HashMap<>();

  private Catalog catalog;
  private long remainingBytes;

  private record LastEntry(ArchiveObject segment, long index, long checksum) {}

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
    readAll(catalog.objects());
    return catalog;
  }

  /**
   * Returns the same chains as {@link #verifyAll}, but reads only one intact snapshot of each.
   * Without a key file, encrypted objects are taken to be intact.
   */
  public Catalog verifyChains() throws IOException {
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

  private void readAll(List<ArchiveObject> objects) throws IOException {
    remainingBytes = objects.stream().mapToLong(ArchiveObject::size).sum();
    Set<ArchiveObject> damaged = new HashSet<>();
    for (ArchiveObject object : objects) {
      read.add(object);
      try {
        read(object);
      } catch (DamagedArchiveException e) {
        listener.onProblem(String.valueOf(e.getMessage()));
        damaged.add(object);
      }
      remainingBytes -= object.size();
      listener.onProgress(object.size(), remainingBytes);
    }
    catalog = catalog.withDamaged(damaged);
  }

  /** Segments are read in the order of their ends, so an overlap is found with the longer one. */
  private void read(ArchiveObject object) throws IOException {
    if (object.kind() == Kind.SNAPSHOT) {
      archive.verify(object);
      return;
    }
    LastEntry[] last = new LastEntry[1];
    Set<ArchiveObject> contradicted = new HashSet<>();
    archive.readSegment(
        object,
        (index, entry) -> {
          long checksum = LogDigest.checksumOf(index, entry.commands());
          LastEntry other = lastEntries.get(index);
          if (other != null && other.checksum != checksum) {
            contradicted.add(other.segment);
          }
          if (!entry.commands().isEmpty()) {
            last[0] = new LastEntry(object, index, checksum);
          }
          return true;
        });
    if (last[0] != null) {
      lastEntries.put(last[0].index, last[0]);
    }
    for (ArchiveObject other : contradicted) {
      listener.onProblem(
          "%s and %s belong to different histories, of which a restore follows the longer one"
              .formatted(other.name(), object.name()));
    }
  }
}
