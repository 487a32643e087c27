package io.tidemark.raftcore.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the copy of a snapshot, and the size of a directory that is modified concurrently. */
class SnapshotStorageTest {
  @TempDir Path directory;

  @Test
  void copyOmitsTheChecksumFilesOfRatis() throws IOException {
    Path received = Files.createDirectory(directory.resolve("received"));
    for (String name : List.of("CURRENT", "CURRENT.md5", "7.sst", "7.sst.md5")) {
      Files.createFile(received.resolve(name));
    }
    Path store = directory.resolve("store");

    SnapshotFiles.copy(received, store);

    try (Stream<Path> files = Files.list(store)) {
      assertEquals(
          List.of(store.resolve("7.sst"), store.resolve("CURRENT")), files.sorted().toList());
    }
  }

  @Test
  void directorySizeToleratesConcurrentRenames() throws Exception {
    Files.write(directory.resolve("stays"), new byte[10]);
    Files.write(Files.createDirectory(directory.resolve("below")).resolve("stays"), new byte[5]);
    FutureTask<Path> renames = new FutureTask<>(this::renameOften);
    new Thread(renames, "renames").start();
    Set<Long> sums = new HashSet<>();
    do {
      sums.add(SnapshotStorage.directorySize(directory));
    } while (!renames.isDone());
    assertEquals(0, SnapshotStorage.directorySize(renames.get().resolveSibling("absent")));
    assertEquals(Set.of(15L), sums);
  }

  private Path renameOften() throws IOException {
    Path file = Files.createFile(directory.resolve("0"));
    for (int i = 1; i <= 5_000; i++) {
      file = Files.move(file, directory.resolve(String.valueOf(i)));
    }
    return file;
  }
}
