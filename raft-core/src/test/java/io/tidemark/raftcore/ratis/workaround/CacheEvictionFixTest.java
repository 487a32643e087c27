package io.tidemark.raftcore.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.testing.ToyCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AutoCloseableLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(120)
final class CacheEvictionFixTest {
  private static final String CACHED = "ratis.log_worker.closedSegmentsNum";
  private static final int SEGMENT_BYTES = 16 << 10;

  /** Small segments, and no snapshot. */
  private static final RaftLimits LIMITS =
      new RaftLimits(SEGMENT_BYTES, 4 << 10, 1, 64 << 20, 64 << 20, 0, 0, 1 << 20, 8 << 20);

  @Test
  void evictsAllSegmentsThatWereReadDuringOneRun(@TempDir Path directory) throws IOException {
    try (ToyCluster cluster =
        new ToyCluster(directory, 3, LIMITS, Duration.ofSeconds(2)).startAll()) {
      int leader = cluster.awaitLatestLeader();
      cluster.append(leader, "first");
      cluster.stop((leader + 1) % 3);
      String line = "x".repeat(SEGMENT_BYTES * 2 / 3);
      for (int i = 0; i < 20; i++) {
        cluster.append(leader, line);
      }

      RaftLogBase log = (RaftLogBase) RatisInternals.division(cluster.node(leader)).getRaftLog();
      try (AutoCloseableLock unused = log.writeLock()) { // for which the eviction waits
        for (long index = 0; index < log.getNextIndex(); index++) {
          var cached = log.get(index);
        }
        assertTrue(cluster.gauge(leader, CACHED) > 15);
      }
      cluster.append(leader, line);
      ToyCluster.await("the eviction", () -> cluster.gauge(leader, CACHED) <= 4);
    }
  }
}
