package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.bootstrap.OfflineBackup;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.RaftLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a member with corrupt or missing files fails to start, reports the remedy and modifies
 * nothing, so that it starts again once the files are restored.
 */
@Tag("slow")
class CorruptDataDirTest {
  private static final int WRITES_MIN = 40;
  private static final int WRITES_MAX = 2_000;
  private static final String ADVICE =
      "nothing was changed. If files were lost or altered by accident, restore the exact"
          + " same files; otherwise remove this member from the cluster and add it again with an"
          + " empty data directory; never start it on an older copy of its files";

  @TempDir Path directory;
  private TestCluster cluster;
  private Path member;
  private int writes;

  @BeforeEach
  void populate() throws Exception {
    RaftLimits small = RaftLimits.defaults().withSnapshotEntries(15, 0);
    RaftLimits limits =
        new RaftLimits(
            4096,
            4096,
            1,
            small.minSnapshotBytes(),
            small.snapshotBytes(),
            15,
            0,
            small.batchBytes(),
            small.inFlightBytes());
    cluster = new TestCluster(directory, 1, limits).startAll();
    member = cluster.directoryOf(0).resolve("member");
    while (writes < WRITES_MIN || !isLogPrefixPurged()) {
      cluster.putSync(0, "k" + writes++, "v".repeat(300));
      assertTrue(writes < WRITES_MAX, "the log prefix was never purged");
    }
    cluster.stop(0);
  }

  private boolean isLogPrefixPurged() {
    try {
      List<Path> closed = segments(name -> name.matches("log_\\d+-\\d+"));
      return closed.size() > 1 && firstIndex(closed.get(0)) > 0;
    } catch (IOException | UncheckedIOException concurrentlyRenamed) {
      return false;
    }
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  /** Returns the log segments whose names match the filter, oldest first. */
  private List<Path> segments(Predicate<String> nameFilter) throws IOException {
    try (Stream<Path> files = Files.walk(member.resolve("raft"))) {
      return files
          .filter(file -> nameFilter.test(file.getFileName().toString()))
          .sorted((a, b) -> Long.compare(firstIndex(a), firstIndex(b)))
          .toList();
    }
  }

  private static long firstIndex(Path segment) {
    return Long.parseLong(segment.getFileName().toString().split("[_-]")[1]);
  }

  private Path closedSegment() throws IOException {
    List<Path> closed = segments(name -> name.matches("log_\\d+-\\d+"));
    assertTrue(closed.size() > 1, closed::toString);
    return closed.get(closed.size() - 1); // the last one before the open segment
  }

  private void assertStartFailsWithout(Path file, String reason) throws Exception {
    Path backup = directory.resolve("aside");
    Files.move(file, backup);
    assertStartFails(reason);
    if (Files.isDirectory(file)) {
      deleteTree(file); // the failed start created an empty directory
    }
    Files.move(backup, file, StandardCopyOption.REPLACE_EXISTING);
    assertRecovers();
  }

  private static void deleteTree(Path tree) throws IOException {
    try (Stream<Path> all = Files.walk(tree)) {
      for (Path path : all.sorted((a, b) -> b.compareTo(a)).toList()) {
        Files.delete(path);
      }
    }
  }

  private void assertStartFails(String reason) {
    UncheckedIOException rejection =
        assertThrows(UncheckedIOException.class, () -> cluster.start(0));
    String message = String.valueOf(rejection.getMessage());
    assertTrue(message.contains(reason), message);
    assertTrue(message.contains(ADVICE), message);
  }

  private void assertRecovers() throws Exception {
    cluster.startAll();
    assertEquals("v".repeat(300), cluster.read(0, "k0"));
    assertEquals("v".repeat(300), cluster.read(0, "k" + (writes - 1)));
    assertEquals(writes + 2, cluster.putSync(0, "more", "x"));
  }

  /** The store lacks the latest writes, so only the operator can decide to continue with it. */
  @Test
  void offlineBackupAndForceNewClusterRejectAMissingLogUntilItsLossIsAccepted() throws Exception {
    assertThrows(IOException.class, () -> StorageOpener.acceptLogLoss(member));
    deleteTree(member.resolve("raft"));
    Executable backup = () -> OfflineBackup.write(cluster.directoryOf(0), directory, view -> {});
    for (Executable use : List.<Executable>of(backup, () -> cluster.forceNewCluster(0))) {
      String message = String.valueOf(assertThrows(IOException.class, use).getMessage());
      assertTrue(message.contains("the Raft log was created earlier, but is now missing"), message);
    }
    StorageOpener.acceptLogLoss(member);
    String refusal = assertThrows(UncheckedIOException.class, () -> cluster.start(0)).toString();
    assertTrue(refusal.contains("Start the member once with --force-new-cluster"), refusal);
    assertTrue(cluster.forceNewCluster(0).awaitReady(Duration.ofSeconds(30)));
    assertEquals("v".repeat(300), cluster.read(0, "k0"));
  }

  @Test
  void rejectsMissingLog() throws Exception {
    assertStartFailsWithout(
        member.resolve("raft"), "the Raft log was created earlier, but is now missing: ");
  }

  /** A power failure during a purge leaves such a gap. */
  @Test
  void toleratesMissingSegmentThatIsApplied() throws Exception {
    Files.delete(closedSegment());
    assertRecovers();
  }

  @Test
  void rebuildsMissingStoreFromSnapshot() throws Exception {
    deleteTree(member.resolve("kv"));
    assertRecovers();
  }

  @Test
  void rejectsMissingStoreAndSnapshots() throws Exception {
    for (Path snapshot : snapshots()) {
      deleteTree(snapshot);
    }
    Path backup = directory.resolve("aside");
    Files.move(member.resolve("kv"), backup);
    assertStartFails("the log begins with entry ");
    deleteTree(member.resolve("kv")); // the failed start created an empty store
    Files.move(backup, member.resolve("kv"));
    assertRecovers();
  }

  /** Both replay the log offline, so no leader can supply the missing entries. */
  @Test
  void offlineBackupAndForceNewClusterRejectALogWithAGap() throws Exception {
    for (Path snapshot : snapshots()) {
      deleteTree(snapshot);
    }
    deleteTree(member.resolve("kv"));
    long firstIndex = firstIndex(segments(name -> name.matches("log_\\d+-\\d+")).get(0));
    String expected =
        "entries 0 to "
            + (firstIndex - 1)
            + " are missing from the Raft log; use another member's data directory or a backup";
    Executable backup = () -> OfflineBackup.write(cluster.directoryOf(0), directory, view -> {});
    assertEquals(expected, assertThrows(IOException.class, backup).getMessage());
    assertEquals(
        expected, assertThrows(IOException.class, () -> cluster.forceNewCluster(0)).getMessage());
  }

  private List<Path> snapshots() throws IOException {
    try (Stream<Path> files = Files.walk(member.resolve("raft"))) {
      return files.filter(file -> file.endsWith("sm")).toList();
    }
  }

  @Test
  void rejectsMissingCurrentFile() throws Exception {
    assertStartFailsWithout(member.resolve("kv").resolve("CURRENT"), "that names the live one");
  }

  @Test
  void rejectsBitFlipInClosedSegment() throws Exception {
    assertStartFailsWithBitFlip(closedSegment(), 100, " is invalid");
  }

  @Test
  void rejectsBitFlipInOpenSegment() throws Exception {
    Path open = segments(name -> name.startsWith("log_inprogress_")).get(0);
    assertStartFailsWithBitFlip(open, 100, " is invalid");
  }

  @Test
  void rejectsBitFlipInManifest() throws Exception {
    assertStartFailsWithBitFlip(storeFile("MANIFEST-.*"), 20, "checksum mismatch");
  }

  @Test
  void rejectsMissingSstFile() throws Exception {
    assertStartFailsWithout(storeFile(".*\\.sst"), "No such file or directory");
  }

  /**
   * A symbolic link to itself cannot be opened even by root, and stands in for an I/O or permission
   * error.
   */
  @Test
  void doesNotReportUnreadableFilesAsCorrupt() throws Exception {
    Path backup = directory.resolve("aside");
    for (Path file :
        List.of(storeFile(".*\\.sst"), member.resolve("kv/CURRENT"), closedSegment())) {
      Files.move(file, backup);
      Files.createSymbolicLink(file, file);
      String message =
          String.valueOf(
              assertThrows(UncheckedIOException.class, () -> cluster.start(0)).getMessage());
      assertTrue(message.contains("Too many levels of symbolic links"), message);
      assertTrue(message.endsWith("fix the cause and restart the member"), message);
      Files.move(backup, file, StandardCopyOption.REPLACE_EXISTING);
    }
    assertRecovers();
  }

  private Path storeFile(String pattern) throws IOException {
    try (Stream<Path> files = Files.walk(member.resolve("kv"))) {
      return files
          .filter(file -> file.getFileName().toString().matches(pattern))
          .max(Path::compareTo)
          .orElseThrow();
    }
  }

  private void assertStartFailsWithBitFlip(Path file, int at, String reason) throws Exception {
    byte[] bytes = Files.readAllBytes(file);
    byte[] damaged = bytes.clone();
    damaged[at] ^= 1;
    Files.write(file, damaged);
    assertStartFails(reason);
    Files.write(file, bytes);
    assertRecovers();
  }
}
