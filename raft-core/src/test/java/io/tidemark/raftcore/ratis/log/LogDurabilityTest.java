package io.tidemark.raftcore.ratis.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Observes with JFR the fsyncs of the log and the snapshots that Ratis itself omits. */
@Timeout(120)
@Tag("slow")
final class LogDurabilityTest {
  private static final Duration NO_ELECTION = Duration.ofSeconds(50);

  @TempDir Path directory;

  @Test
  void firstStartFsyncsTheParentsOfTheLogDirectory() throws Throwable {
    try (ToyCluster cluster = new ToyCluster(directory.toRealPath(), 3, NO_ELECTION)) {
      assertEquals(List.of("group", "raft"), fsyncs(cluster, "group|raft", () -> cluster.start(0)));
    }
  }

  @Test
  void restartFsyncsTheNewestSegment() throws Throwable {
    try (ToyCluster cluster = new ToyCluster(directory, 3, NO_ELECTION)) {
      startWithTenEntries(cluster);
      cluster.abort(0);
      assertEquals(List.of("log_inprogress_0"), fsyncs(cluster, "log_.*", () -> cluster.start(0)));
    }
  }

  @Test
  void truncationIsFsyncedBeforeTheNextSegmentIsWritten() throws Throwable {
    try (ToyCluster cluster = new ToyCluster(directory, 3, NO_ELECTION);
        FakeRaftPeer next = new FakeRaftPeer(cluster, 2, 2, 0)) {
      startWithTenEntries(cluster);
      List<String> fsyncs =
          fsyncs(
              cluster,
              "log_.*|current",
              () -> assertEquals(2, next.append(1, 2, 2).get().getMatchIndex()));
      assertEquals(
          List.of("log_0-1", "current", "log_inprogress_2"),
          fsyncs.stream().dropWhile(name -> !name.equals("log_0-1")).limit(3).toList());
    }
  }

  @Test
  void receivedSnapshotIsFsyncedBeforeAndAfterItsRename() throws Throwable {
    try (ToyCluster cluster =
        new ToyCluster(directory, 3, ToyCluster.SMALL_LIMITS, ToyCluster.ELECTION_TIMEOUT)) {
      List.of(1, 2).forEach(cluster::start);
      cluster.appendUntilPurged(cluster.awaitLeader(-1), 1);
      List<String> fsyncs =
          fsyncs(
              cluster,
              "snapshot|checkpoint|lines|current|group",
              () -> {
                cluster.start(0);
                cluster.committedIndex(0);
              });
      // "group" holds the renamed directory.
      assertEquals(
          List.of("snapshot", "checkpoint", "lines", "current", "group"),
          fsyncs.stream().dropWhile(name -> !name.equals("snapshot")).limit(5).toList());
    }
  }

  private static void startWithTenEntries(ToyCluster cluster) throws Exception {
    cluster.start(0);
    try (FakeRaftPeer leader = new FakeRaftPeer(cluster, 1, 1, 0)) {
      assertEquals(9, leader.append(0, 0, 9).get().getMatchIndex());
    }
  }

  /**
   * Returns the matching names of what node 0 fsyncs during an action, in order and without IDs.
   */
  private List<String> fsyncs(ToyCluster cluster, String pattern, Executable action)
      throws Throwable {
    Path file = directory.resolve("fsyncs.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
      recording.start();
      action.execute();
      recording.dump(file);
    }
    return RecordingFile.readAllEvents(file).stream()
        .sorted(Comparator.comparing(RecordedEvent::getEndTime))
        .map(event -> Path.of(String.valueOf(event.getString("path"))).normalize())
        .filter(path -> path.startsWith(cluster.directoryOf(0)))
        .map(path -> String.valueOf(path.getFileName()))
        .map(name -> name.replace(LogLayout.groupId(cluster.clusterId()).toString(), "group"))
        .map(name -> name.replaceFirst("^(snapshot|checkpoint)-.*", "$1"))
        .filter(name -> name.matches(pattern))
        .toList();
  }
}
