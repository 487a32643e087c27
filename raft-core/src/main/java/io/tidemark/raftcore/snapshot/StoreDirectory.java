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
 * apply; {@link #deleteRetired} any thread.
 */
public final class StoreDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(StoreDirectory.class);
  private static final String CURRENT = "CURRENT";
  private static final String STORE = "store-";
  private static final CompactionFailpoints FAULT_POINTS = new CompactionFailpoints();

  private final Path home;
  private final Path snapshots;
  private final MvccLimits limits;
  private final String member;

  /**
   * A home that isn't opened yet.
   *
   * @param snapshots where Ratis puts snapshots that it received
   */
  public StoreDirectory(Path home, Path snapshots, MvccLimits limits, String member) {
    this.home = home;
    this.snapshots = snapshots;
    this.limits = limits;
    this.member = member;
  }

  /**
   * Makes a home for a store that is filled before anybody opens it; what is there goes.
   *
   * @return where the store belongs, not there yet
   */
  public static Path layOut(Path home) throws IOException {
    SnapshotFiles.delete(home);
    Files.createDirectories(home);
    point(home, 1);
    return home.resolve(STORE + 1);
  }

  /**
   * Opens the live store; brings in a received snapshot first if it is newer. Its files aren't
   * merged yet.
   */
  public MvccStore open() {
    try {
      Files.createDirectories(home);
      if (Files.notExists(home.resolve(CURRENT))) {
        refuseStores();
        point(1);
      }
      long live = number(current());
      delete(other -> other != live); // retired ones, and copies that a crash left unfinished
      MvccStore store =
          MvccStore.openWithoutAutoCompaction(current(), limits, member, FAULT_POINTS);
      List<SnapshotFiles.SnapshotDir> received = SnapshotFiles.list(snapshots);
      if (received.isEmpty() || received.get(0).position().index() <= store.applied().index()) {
        return store;
      }
      LOG.atInfo()
          .addKeyValue("name", member)
          .addKeyValue("path", received.get(0).directory())
          .log("restoring the store from a received snapshot");
      store.close();
      store.released().join();
      MvccStore fresh = replaceBy(received.get(0).directory());
      deleteRetired(live);
      return fresh;
    } catch (IOException e) {
      throw new UncheckedIOException("opening the store in " + home, e);
    }
  }

  /** Opens a copy of a snapshot as the live store; the old one's files stay until retired. */
  public MvccStore replaceBy(Path snapshot) {
    try {
      long next = number(current()) + 1;
      Path target = home.resolve(STORE + next);
      SnapshotFiles.delete(target);
      SnapshotFiles.copy(snapshot, target);
      // Opened first: a copy that can't be is never the live store.
      MvccStore store = MvccStore.open(target, limits, member, FAULT_POINTS);
      Failpoint.AFTER_OPEN_SNAPSHOT.hit();
      Failpoint.BEFORE_APPLY_SNAPSHOT.hit();
      point(next);
      return store;
    } catch (IOException e) {
      throw new UncheckedIOException("bringing in snapshot " + snapshot, e);
    }
  }

  /** The number of the live store. */
  public long live() {
    try {
      return number(current());
    } catch (IOException e) {
      throw new UncheckedIOException("finding the live store in " + home, e);
    }
  }

  /**
   * Deletes the files of a store that isn't live any more and was released. Others that were
   * retired before may still be read, and open their files late.
   */
  public void deleteRetired(long number) {
    try {
      SnapshotFiles.delete(home.resolve(STORE + number));
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("name", member)
          .addKeyValue("path", home)
          .setCause(e)
          .log("failed to remove old store files");
    }
  }

  /** Which of them was the live one can't be known, and a wrong guess would delete it. */
  private void refuseStores() throws IOException {
    try (Stream<Path> children = Files.list(home)) {
      List<Path> stores =
          children.filter(c -> c.getFileName().toString().startsWith(STORE)).sorted().toList();
      if (!stores.isEmpty()) {
        throw new CorruptDataException(
            "there are stores "
                + stores
                + ", but no file "
                + home.resolve(CURRENT)
                + " that says which one is live");
      }
    }
  }

  private void delete(LongPredicate dispensable) throws IOException {
    try (Stream<Path> children = Files.list(home)) {
      for (Path child : children.toList()) {
        if (child.getFileName().toString().startsWith(STORE) && dispensable.test(number(child))) {
          SnapshotFiles.delete(child);
        }
      }
    }
  }

  private Path current() throws IOException {
    Path file = home.resolve(CURRENT);
    String name = Files.readString(file, StandardCharsets.ISO_8859_1).trim();
    if (!name.matches(STORE + "\\d{1,18}")) {
      throw new CorruptDataException(file + " names no store");
    }
    return home.resolve(name);
  }

  private static long number(Path store) {
    return Long.parseLong(store.getFileName().toString().substring(STORE.length()));
  }

  private void point(long number) throws IOException {
    point(home, number);
  }

  private static void point(Path home, long number) throws IOException {
    DurableFiles.write(home.resolve(CURRENT), STORE + number + "\n");
  }
}
