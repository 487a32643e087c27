package io.tidemark.tools.harness;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The creations, deletions and renames in the journal of {@code powerloss.c}.
 *
 * <p>A change is durable once its directory has been fsynced; an fsync of the file is not enough.
 * Any subset of the others can be lost, with two constraints: a rename is atomic, and the changes
 * of one name reach the disk in order. Not thread-safe.
 */
final class UnsyncedEntries {
  private static final long CREATE = 3;
  private static final long DELETE = 4;
  private static final long RENAME = 5;

  /** A name in the directory with the given inode. */
  private record Entry(long directory, String name) {}

  /** A journal record. Only for a rename does {@code to} differ from {@code from}. */
  private record Change(long position, long kind, Entry from, Entry to) {}

  private final Path deleted;
  private final Map<Long, Long> syncedUpTo;
  private final Deque<Change> newestFirst = new ArrayDeque<>();

  /** The current path of each directory, by inode. */
  private final Map<Long, Path> directories = new HashMap<>();

  /**
   * Creates an empty set of changes.
   *
   * @param deleted the directory in which the library keeps deleted files
   * @param syncedUpTo by inode, the journal position before which changes are durable
   */
  UnsyncedEntries(Path deleted, Map<Long, Long> syncedUpTo) {
    this.deleted = deleted;
    this.syncedUpTo = syncedUpTo;
  }

  /** Adds a journal record if it changes a directory entry. */
  void add(long position, long[] header, byte[] payload) {
    long kind = header[0];
    if (kind == CREATE || kind == DELETE || kind == RENAME) {
      String[] names = new String(payload, StandardCharsets.UTF_8).split("/", -1);
      Entry from = new Entry(header[1], names[0]);
      Entry to = kind == RENAME ? new Entry(header[2], names[1]) : from;
      newestFirst.addFirst(new Change(position, kind, from, to));
    }
  }

  /** Undoes a random subset of the unsynced changes, and describes them, oldest first. */
  List<String> discard(Path dataDir, Random random) throws IOException {
    findDirectories(dataDir.resolveSibling("."), 0);
    findDirectories(dataDir, Integer.MAX_VALUE);
    findDirectories(deleted, 1);
    List<String> lost = new ArrayList<>();
    Set<Entry> persisted = new HashSet<>();
    for (Change change : newestFirst) {
      if (isDurable(change)
          || persisted.contains(change.from())
          || persisted.contains(change.to())
          || random.nextBoolean()) {
        persisted.add(change.from());
        persisted.add(change.to());
      } else if (undo(change)) {
        lost.add(describe(change));
      }
    }
    Collections.reverse(lost);
    return lost;
  }

  private boolean isDurable(Change change) {
    // RocksDB fsyncs a new MANIFEST, renames CURRENT, and only then fsyncs the directory. It relies
    // on the first fsync to persist the name too, which ext4, XFS and btrfs do.
    return (change.kind() == CREATE && change.to().name().startsWith("MANIFEST-"))
        || change.position() < syncedUpTo.getOrDefault(change.from().directory(), 0L)
        || change.position() < syncedUpTo.getOrDefault(change.to().directory(), 0L);
  }

  private void findDirectories(Path root, int depth) throws IOException {
    if (Files.exists(root)) {
      try (Stream<Path> tree = Files.walk(root.normalize(), depth)) {
        for (Path path : tree.filter(p -> Files.isDirectory(p, NOFOLLOW_LINKS)).toList()) {
          directories.put(((Number) Files.getAttribute(path, "unix:ino")).longValue(), path);
        }
      }
    }
  }

  /**
   * Undoes a change, and returns whether that has a visible effect. The process may have been
   * killed between journaling its last change and making it.
   */
  private boolean undo(Change change) throws IOException {
    Path fromDirectory = directories.get(change.from().directory());
    Path toDirectory = directories.get(change.to().directory());
    if (fromDirectory == null || toDirectory == null) {
      return false;
    }
    Path from = fromDirectory.resolve(change.from().name());
    Path to = toDirectory.resolve(change.to().name());
    Path kept = deleted.resolve(Long.toString(change.position()));
    boolean undone;
    if (change.kind() == CREATE) {
      undone = move(to, kept);
    } else if (change.kind() == DELETE) {
      undone = move(kept, from);
    } else {
      undone = move(to, from);
      move(kept, to);
    }
    return undone && !to.startsWith(deleted);
  }

  /** Moves a file or directory, if it exists and the target does not. */
  private boolean move(Path source, Path target) throws IOException {
    if (!Files.exists(source, NOFOLLOW_LINKS) || Files.exists(target, NOFOLLOW_LINKS)) {
      return false;
    }
    if (Files.isDirectory(source, NOFOLLOW_LINKS)) {
      directories.replaceAll((inode, path) ->
          path.startsWith(source) ? target.resolve(source.relativize(path)) : path);
    }
    try {
      Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
    } catch (AtomicMoveNotSupportedException smallDisk) {
      deleteTree(source); // only an undone creation moves between file systems
    }
    return true;
  }

  /** Deletes a file or a directory with its content. */
  static void deleteTree(Path root) throws IOException {
    try (Stream<Path> tree = Files.walk(root)) {
      for (Path path : tree.sorted(Collections.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  private static String describe(Change change) {
    if (change.kind() == RENAME) {
      return "rename " + change.from().name() + " to " + change.to().name();
    }
    return (change.kind() == CREATE ? "create " : "delete ") + change.to().name();
  }
}
