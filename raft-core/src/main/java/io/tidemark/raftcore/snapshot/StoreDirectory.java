package io.tidemark.raftcore.snapshot;

import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.failpoint.Failpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the live store lives: {@code <home>/store-<n>}, the one that the file {@code CURRENT}
 * names.
 *
 * <p>A snapshot is brought in beside the live store and made durable before {@code CURRENT} is
 * moved over to it, so that a crash leaves either the one or the other. Thread: start-up, then
 * apply; {@link #deleteGeneration} any thread.
 */
public final class StoreDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(StoreDirectory.class);
  private static final String CURRENT = "CURRENT";
  private static final String STORE_PREFIX = "store-";

  /** Marks a store that was filled from a backup: no log can rebuild it from an empty one. */
  private static final String RESTORED_MARKER = "restored";

  private static final CompactionFailpoints FAILPOINTS = new CompactionFailpoints();

  private final Path root;
  private final Path snapshots;
  private final MvccLimits limits;
  private final String member;

  /**
   * A home that isn't opened yet.
   *
   * @param snapshots where Ratis puts snapshots that it received
   */
  public StoreDirectory(Path root, Path snapshots, MvccLimits limits, String member) {
    this.root = root;
    this.snapshots = snapshots;
    this.limits = limits;
    this.member = member;
  }

  /**
   * Makes a home for a store that is filled before anybody opens it; what is there goes.
   *
   * @return where the store belongs, not there yet
   */
  public static Path initialize(Path root) throws IOException {
    SnapshotFiles.delete(root);
    Files.createDirectories(root);
    writeCurrent(root, 1);
    DurableFiles.writeAtomically(root.resolve(RESTORED_MARKER), "1\n");
    return root.resolve(STORE_PREFIX + 1);
  }

  /**
   * Opens the live store; brings in a received snapshot first if it is newer. Its files aren't
   * merged yet.
   */
  public MvccStore open() {
    try {
      Files.createDirectories(root);
      if (Files.notExists(root.resolve(CURRENT))) {
        failIfStoresExist();
        writeCurrent(1);
      }
      long generation = generationOf(currentPath());
      delete(other -> other != generation); // retired ones, and copies that a crash left unfinished
      MvccStore store =
          MvccStore.openWithoutAutoCompaction(currentPath(), limits, member, FAILPOINTS);
      List<SnapshotFiles.SnapshotDir> received = SnapshotFiles.list(snapshots);
      if (received.isEmpty() || received.get(0).position().index() <= store.applied().index()) {
        if (store.applied().index() < 0 && Files.exists(root.resolve(RESTORED_MARKER))) {
          store.close();
          throw new CorruptDataException("the store was restored from a backup, but is empty");
        }
        return store;
      }
      LOG.atInfo()
          .addKeyValue("name", member)
          .addKeyValue("path", received.get(0).directory())
          .log("restoring the store from a received snapshot");
      store.close();
      store.released().join();
      MvccStore restored = replaceWith(received.get(0).directory());
      deleteGeneration(generation);
      return restored;
    } catch (IOException e) {
      throw new UncheckedIOException("opening the store in " + root, e);
    }
  }

  /** Opens a copy of a snapshot as the live store; the old one's files stay until retired. */
  public MvccStore replaceWith(Path snapshot) {
    try {
      long next = generationOf(currentPath()) + 1;
      Path target = root.resolve(STORE_PREFIX + next);
      SnapshotFiles.delete(target);
      SnapshotFiles.copy(snapshot, target);
      // Opened first: a copy that can't be is never the live store.
      MvccStore store = MvccStore.open(target, limits, member, FAILPOINTS);
      Failpoint.AFTER_OPEN_SNAPSHOT.hit();
      Failpoint.BEFORE_APPLY_SNAPSHOT.hit();
      writeCurrent(next);
      return store;
    } catch (IOException e) {
      throw new UncheckedIOException("bringing in snapshot " + snapshot, e);
    }
  }

  /** The number of the live store. */
  public long currentGeneration() {
    try {
      return generationOf(currentPath());
    } catch (IOException e) {
      throw new UncheckedIOException("finding the live store in " + root, e);
    }
  }

  /**
   * Deletes the files of a store that isn't live any more and was released. Others that were
   * retired before may still be read, and open their files late.
   */
  public void deleteGeneration(long generation) {
    try {
      SnapshotFiles.delete(root.resolve(STORE_PREFIX + generation));
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("name", member)
          .addKeyValue("path", root)
          .setCause(e)
          .log("failed to remove old store files");
    }
  }

  /** Which of them was the live one can't be known, and a wrong guess would delete it. */
  private void failIfStoresExist() throws IOException {
    try (Stream<Path> children = Files.list(root)) {
      List<Path> stores =
          children
              .filter(c -> c.getFileName().toString().startsWith(STORE_PREFIX))
              .sorted()
              .toList();
      if (!stores.isEmpty()) {
        throw new CorruptDataException(
            "there are stores "
                + stores
                + ", but no file "
                + root.resolve(CURRENT)
                + " that says which one is live");
      }
    }
  }

  private void delete(LongPredicate obsolete) throws IOException {
    try (Stream<Path> children = Files.list(root)) {
      for (Path child : children.toList()) {
        if (child.getFileName().toString().startsWith(STORE_PREFIX)
            && obsolete.test(generationOf(child))) {
          SnapshotFiles.delete(child);
        }
      }
    }
  }

  private Path currentPath() throws IOException {
    Path file = root.resolve(CURRENT);
    String name = Files.readString(file, StandardCharsets.ISO_8859_1).trim();
    if (!name.matches(STORE_PREFIX + "\\d{1,18}")) {
      throw new CorruptDataException(file + " names no store");
    }
    return root.resolve(name);
  }

  private static long generationOf(Path store) {
    return Long.parseLong(store.getFileName().toString().substring(STORE_PREFIX.length()));
  }

  private void writeCurrent(long generation) throws IOException {
    writeCurrent(root, generation);
  }

  private static void writeCurrent(Path root, long generation) throws IOException {
    DurableFiles.writeAtomically(root.resolve(CURRENT), STORE_PREFIX + generation + "\n");
  }
}
