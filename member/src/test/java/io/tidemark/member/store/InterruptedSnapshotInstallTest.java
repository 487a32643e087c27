package io.tidemark.member.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests crash recovery during a snapshot install. The data directory is put into each intermediate
 * state, and a real member must start from it and catch up.
 */
@Tag("slow")
class InterruptedSnapshotInstallTest {
  /** The steps of an install, in order. Each state includes the earlier steps. */
  private enum Step {
    /** Half of the files were received, and they are incomplete. */
    HALF_RECEIVED,
    /** All files were received into the transfer's temporary directory. */
    RECEIVED,
    /** The old snapshot directory was renamed, so there is no snapshot directory. */
    OLD_ASIDE,
    /** The temporary directory was renamed to the snapshot directory. */
    RENAMED,
    /** The old snapshot directory was deleted. */
    OLD_DELETED,
    /** The log before the snapshot was purged. */
    PURGED,
    /** Half of the files were copied to the new store's directory. */
    HALF_COPIED,
    /** All files were copied to the new store's directory. */
    COPIED,
    /** The new store was opened. */
    OPENED,
    /** {@code CURRENT.new} was written but not renamed yet. */
    POINTER_WRITTEN,
    /** {@code CURRENT} names the new store. */
    SWAPPED,
    /** The old store was deleted. */
    RETIRED
  }

  @TempDir Path directory;

  @Test
  void aMemberStartsFromEveryStepOfAnInstallAndCatchesUp() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory.resolve("members"), 3, ClusterSnapshotTest.SMALL_LIMITS)
            .startAll()) {
      int leader = cluster.awaitLeader(-1);
      int victim = (leader + 1) % 3;
      cluster.putSync(leader, "early", "e");
      cluster.awaitRevision(victim, 2);
      cluster.stop(victim);
      cluster.start(victim); // the restart creates a local snapshot
      cluster.stop(victim);
      Path dataDir = cluster.directoryOf(victim);
      Path behind = directory.resolve("behind");
      copy(dataDir, behind);
      ByteString value = ByteString.copyFrom(new byte[4 << 10]);
      for (int n = 0; n < 120; n++) {
        TestCluster.revision(cluster.put(leader, "k" + n % 10, value).get(20, TimeUnit.SECONDS));
      }
      Path snapshot = directory.resolve("snapshot");
      copyNewestSnapshot(cluster.directoryOf(leader), snapshot);

      long revision = cluster.member(leader).store().revision();
      for (Step step : Step.values()) {
        delete(dataDir);
        copy(behind, dataDir);
        simulateCrashAt(step, dataDir, snapshot);
        cluster.start(victim);
        cluster.awaitRevision(victim, revision);
        revision = cluster.putSync(victim, "after " + step, "a");
        cluster.awaitRevision(leader, revision);
        assertEquals(cluster.kvHash(leader), cluster.kvHash(victim), step::name);
        assertOnlyTheLiveStoreIsLeft(dataDir, step);
        cluster.stop(victim);
        assertEquals(List.of(), List.copyOf(cluster.fatalErrors), step::name);
      }
    }
  }

  private static void simulateCrashAt(Step last, Path dataDir, Path snapshot) throws IOException {
    Path group = group(dataDir);
    Path sm = group.resolve("sm");
    Path aside = group.resolve("sm.tmp20260101-000000");
    Path received = group.resolve("tmp/snapshot-1");
    Path kv = dataDir.resolve("member/kv");
    Path newStore = kv.resolve("store-2");
    for (Step step : Step.values()) {
      switch (step) {
        case HALF_RECEIVED -> copyHalf(snapshot, received);
        case RECEIVED -> {
          copy(snapshot, received);
          writeMd5Files(received);
        }
        case OLD_ASIDE -> Files.move(sm, aside);
        case RENAMED -> Files.move(received, sm);
        case OLD_DELETED -> delete(aside);
        case PURGED -> deleteLog(group);
        case HALF_COPIED -> copyHalf(onlySnapshot(sm), newStore);
        case COPIED -> copy(onlySnapshot(sm), newStore);
        case OPENED -> MvccStore.open(newStore, MvccLimits.defaults()).close();
        case POINTER_WRITTEN -> Files.writeString(kv.resolve("CURRENT.new"), "store-2\n");
        case SWAPPED -> Files.writeString(kv.resolve("CURRENT"), "store-2\n");
        case RETIRED -> delete(kv.resolve("store-1"));
      }
      if (step == last) {
        return;
      }
    }
  }

  private static void assertOnlyTheLiveStoreIsLeft(Path dataDir, Step step) throws IOException {
    Path kv = dataDir.resolve("member/kv");
    String live = Files.readString(kv.resolve("CURRENT")).strip();
    assertTrue(!live.equals("store-1"), () -> step + ": still on " + live);
    TestCluster.await(
        step + ": other stores deleted",
        () -> names(kv).filter(name -> name.startsWith("store-")).toList().equals(List.of(live)));
    assertEquals(
        List.of(), names(group(dataDir)).filter(name -> name.startsWith("sm.tmp")).toList());
  }

  /**
   * Copies the newest snapshot of a running member. The member deletes a snapshot only after it has
   * taken a newer one, so a copy is complete if its snapshot is still the newest afterwards.
   */
  private static void copyNewestSnapshot(Path dataDir, Path to) throws IOException {
    while (true) {
      Path newest = newestSnapshot(dataDir);
      Files.createDirectories(to);
      try {
        copy(newest, to.resolve(newest.getFileName()));
        if (newest.equals(newestSnapshot(dataDir))) {
          return;
        }
      } catch (IOException | UncheckedIOException e) {
        if (newest.equals(newestSnapshot(dataDir))) {
          throw e;
        }
      }
      delete(to);
    }
  }

  private static Path newestSnapshot(Path dataDir) {
    Path sm = group(dataDir).resolve("sm");
    return names(sm)
        .max(
            Comparator.comparingLong(name -> Long.parseLong(name.substring(name.indexOf('_') + 1))))
        .map(sm::resolve)
        .orElseThrow();
  }

  private static Path onlySnapshot(Path sm) {
    return sm.resolve(names(sm).findFirst().orElseThrow());
  }

  private static Path group(Path dataDir) {
    Path raft = dataDir.resolve("member/raft");
    return raft.resolve(names(raft).findFirst().orElseThrow());
  }

  private static void writeMd5Files(Path received) throws IOException {
    for (Path file : files(received)) {
      Files.writeString(file.resolveSibling(file.getFileName() + ".md5"), "0 *x\n");
    }
  }

  private static void deleteLog(Path group) throws IOException {
    for (Path file : files(group.resolve("current"))) {
      if (file.getFileName().toString().startsWith("log_")) {
        Files.delete(file);
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    for (Path file : files(from)) {
      Path target = to.resolve(from.relativize(file).toString());
      Files.createDirectories(target.getParent());
      Files.write(target, Files.readAllBytes(file));
    }
  }

  private static void copyHalf(Path from, Path to) throws IOException {
    List<Path> files = files(from);
    for (Path file : files.subList(0, files.size() / 2 + 1)) {
      Path target = to.resolve(from.relativize(file).toString());
      Files.createDirectories(target.getParent());
      byte[] content = Files.readAllBytes(file);
      Files.write(target, Arrays.copyOf(content, content.length / 2));
    }
  }

  private static void delete(Path tree) throws IOException {
    try (Stream<Path> paths = Files.walk(tree)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  private static List<Path> files(Path tree) throws IOException {
    try (Stream<Path> paths = Files.walk(tree)) {
      return paths.filter(Files::isRegularFile).sorted().toList();
    }
  }

  private static Stream<String> names(Path directory) {
    try (Stream<Path> children = Files.list(directory)) {
      return children.map(child -> child.getFileName().toString()).sorted().toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
