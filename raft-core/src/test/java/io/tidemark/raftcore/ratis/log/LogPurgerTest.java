package io.tidemark.raftcore.ratis.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.ratis.workaround.RatisInternals;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a purge lets appends run between its deletions. */
@Timeout(120)
@Tag("slow")
final class LogPurgerTest {
  @TempDir Path directory;

  @Test
  void eachTaskOfTheLogWorkerDeletesOneSegment() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3, Duration.ofSeconds(50))) {
      cluster.start(0);
      for (int index = 0; index < 6; index++) { // each term starts a segment
        try (FakeRaftPeer leader = new FakeRaftPeer(cluster, 1, index + 1, 0)) {
          assertEquals(index, leader.append(index, index, index).get().getMatchIndex());
        }
      }
      RaftServer.Division division = RatisInternals.division(cluster.node(0));

      LogPurger.purgeUpTo(division, 3);

      assertEquals(List.of(4L), LogRecovery.closedSegmentEndsUpTo(division.getRaftStorage(), 5));
      assertEquals(4, cluster.timerCount(0, "ratis.log_worker.purgeLog"));
    }
  }
}
