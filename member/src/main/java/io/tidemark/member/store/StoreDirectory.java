package io.tidemark.member.store;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.CorruptDataException;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the generations of the store on disk. The live store is the directory {@code
 * <root>/store-<n>} that the file {@code CURRENT} names.
 *
 * <p>A snapshot is copied to a new generation and fsynced before {@code CURRENT} is switched to it,
 * so a crash leaves either the old or the new store.
 *
 * <p>Used by the starting thread and then by the apply thread; {@link #deleteGeneration} may be
 * called on any thread.
 */
public final class StoreDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(StoreDirectory.class);
  private static final String CURRENT = "CURRENT";
  private static final String STORE_PREFIX = "store-";

  /** Marks a store that was restored from a backup, and that the log therefore cannot rebuild. */
  private static final String RESTORED_MARKER = "restored";

  private static final CompactionFailpoints FAILPOINTS = new CompactionFailpoints();

  private final Path root;
  private final Path snapshots;
  private final MvccLimits limits;
  private final String member;

  /**
   * Creates an instance without accessing the disk.
   *
   * @param snapshots the directory in which Ratis stores received snapshots
   */
  public StoreDirectory(Path root, Path snapshots, MvccLimits limits, String member) {
    this.root = root;
    this.snapshots = snapshots;
    this.limits = limits;
    this.member = member;
  }

  /**
   * Prepares {@code root} for a store that is restored from a backup, deleting any existing
   * content.
   *
   * @return the path at which to create the store; it does not exist yet
   */
  public static Path initialize(Path root) throws IOException {
    SnapshotFiles.delete(root);
    Files.createDirectories(root);
    writeCurrent(root, 1);
    DurableFiles.writeAtomically(root.resolve(RESTORED_MARKER), "1\n");
    return root.resolve(STORE_PREFIX + 1);
  }

  /**
   * Opens the live store with RocksDB auto-compaction disabled. If a received snapshot is newer
   * than the store, restores that snapshot instead.
   */
  public MvccStore open() {
    try {
      Files.createDirectories(root);
      if (Files.notExists(root.resolve(CURRENT))) {
        failIfStoresExist();
        writeCurrent(root, 1);
      }
      // A killed process may not have fsynced CURRENT, which must outlast the other stores.
      long generation = generationOf(DurableFiles.createDirectories(currentPath()));
      // Delete all store directories but the live one: replaced stores, and copies that a crash
      // left unfinished.
      for (Path other : listStores()) {
        if (generationOf(other) != generation) {
          SnapshotFiles.delete(other);
        }
      }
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
      throw new UncheckedIOException("failed to open the store in " + root, e);
    }
  }

  /**
   * Copies a snapshot to a new {@code store-<n>} directory, opens it and makes it the live store.
   * The old store's files remain until {@link #deleteGeneration}.
   */
  public MvccStore replaceWith(Path snapshot) {
    try {
      long next = generationOf(currentPath()) + 1;
      Path target = root.resolve(STORE_PREFIX + next);
      SnapshotFiles.delete(target);
      SnapshotFiles.copy(snapshot, target);
      // Open the copy before switching CURRENT, so that an unusable copy never becomes the live
      // store.
      MvccStore store = MvccStore.open(target, limits, member, FAILPOINTS);
      Failpoint.AFTER_OPEN_SNAPSHOT.hit();
      Failpoint.BEFORE_APPLY_SNAPSHOT.hit();
      writeCurrent(root, next);
      return store;
    } catch (IOException e) {
      throw new UncheckedIOException("failed to restore snapshot " + snapshot, e);
    }
  }

  /** Returns the number in the name of the live store's directory, {@code store-<n>}. */
  public long currentGeneration() {
    try {
      return generationOf(currentPath());
    } catch (IOException e) {
      throw new UncheckedIOException("failed to find the live store in " + root, e);
    }
  }

  /**
   * Deletes the files of one replaced store after it has been released. Older generations are left
   * alone: they may still have readers, and open their files lazily.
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

  /**
   * Fails if there are stores but no {@code CURRENT} file. The live store is then unknown, and a
   * wrong guess would delete it.
   */
  private void failIfStoresExist() throws IOException {
    List<Path> stores = listStores();
    if (!stores.isEmpty()) {
      throw new CorruptDataException(
          "found stores %s, but no file %s that names the live one"
              .formatted(stores, root.resolve(CURRENT)));
    }
  }

  private List<Path> listStores() throws IOException {
    try (Stream<Path> children = Files.list(root)) {
      return children
          .filter(child -> child.getFileName().toString().startsWith(STORE_PREFIX))
          .sorted()
          .toList();
    }
  }

  private Path currentPath() throws IOException {

    Path file = root.resolve(CURRENT);
    String name = Files.readString(file, StandardCharsets.ISO_8859_1).trim();
    if (!name.matches(STORE_PREFIX + "\\d{1,18}")) {
      throw new CorruptDataException(file + " does not contain a valid store name");
    }
    return root.resolve(name);
  }

  private static long generationOf(Path store) {
    return Long.parseLong(store.getFileName().toString().substring(STORE_PREFIX.length()));
  }

  private static void writeCurrent(Path root, long generation) throws IOException {
    DurableFiles.writeAtomically(root.resolve(CURRENT), STORE_PREFIX + generation + "\n");
  }
}
