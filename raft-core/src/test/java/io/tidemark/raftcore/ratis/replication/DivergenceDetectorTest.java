package io.tidemark.raftcore.ratis.replication;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.snapshot.SnapshotFiles;
import io.tidemark.raftcore.testing.ToyCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the detection of a divergence that the leader's log no longer shows. */
@Timeout(120)
@Tag("slow")
final class DivergenceDetectorTest {
  @Test
  void memberStopsBeforeASnapshotReplacesItsHistory(@TempDir Path directory) throws IOException {
    try (ToyCluster cluster =
        new ToyCluster(directory, 3, ToyCluster.SMALL_LIMITS, Duration.ofMillis(400)).startAll()) {
      int witness = cluster.awaitLatestLeader();
      List<Integer> others = List.of((witness + 1) % 3, (witness + 2) % 3);
      for (int node : others) {
        cluster.stop(node);
        SnapshotFiles.copy(cluster.directoryOf(node), directory.resolve("copy" + node));
        cluster.start(node);
        cluster.committedIndex(node);
      }
      cluster.append(witness, "acknowledged");
      long last = cluster.committedIndex(witness);
      long term = cluster.leadership(witness).term();
      cluster.runningNodes().forEach(cluster::stop);
      for (int node : others) {
        SnapshotFiles.delete(cluster.directoryOf(node));
        Files.move(directory.resolve("copy" + node), cluster.directoryOf(node));
        cluster.start(node);
      }
      while (cluster.leadership(cluster.awaitLatestLeader()).term() < term) {
        int leader = cluster.awaitLatestLeader();
        cluster.stop(leader);
        cluster.start(leader);
      }
      others.forEach(node -> cluster.appendUntilPurged(node, last + 1));

      cluster.start(witness);

      await(
          "the error",
          () -> cluster.fatalErrors.stream().anyMatch(error -> error.contains("history of this")));
      assertTrue(cluster.fatalErrors.toString().contains("save a copy of every data directory"));
      assertEquals(List.of("acknowledged"), cluster.stateMachine(witness).lines());
    }
  }
}
