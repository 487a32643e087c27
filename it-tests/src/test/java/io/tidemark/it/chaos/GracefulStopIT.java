package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.checker.EventLog;
import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.harness.ReplicaStates;
import io.tidemark.it.history.KvOperation;
import io.tidemark.it.history.KvWorkload;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.HistoryAssertions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** SIGTERM on the leader under writes: it hands over, ends soon, and nothing is lost. */
@Tag("chaos")
class GracefulStopIT {
  /** The goal is 2 s; a loaded machine gets more. */
  private static final Duration EXIT = Duration.ofSeconds(5);

  private static final Duration FLOWS_AGAIN = Duration.ofSeconds(30);
  private static final Duration THINK = Duration.ofMillis(5);
  private static final int KILLED_BY_TERM = 128 + 15;

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void leaderEndsAndHandsOver() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3));
    int leader = cluster.awaitLeader();
    List<KvOperation> history;
    try (KvWorkload load = KvWorkload.start("t", cluster.clients(), 6, 5, 1).think(THINK)) {
      load.awaitChanges(100, FLOWS_AGAIN);
      cluster.member(leader).terminate();
      assertEquals(KILLED_BY_TERM, cluster.member(leader).awaitExit(EXIT));
      load.awaitChanges(100, FLOWS_AGAIN);
      assertNotEquals(leader, cluster.awaitLeader(cluster.allBut(leader)));
      history = load.stop();
    }
    cluster.restart(leader);
    HistoryAssertions.assertHistory(new EventLog(ReplicaStates.agreed(cluster).events()), history);
  }
}
