package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.HistoryAssertions;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.chaos.nemesis.StraceInjector;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a leader that receives SIGTERM under write load transfers leadership, exits quickly,
 * and loses no writes.
 */
@Tag("chaos")
class GracefulStopIT {
  /** The target is 2 s; the remainder is slack for a loaded machine. */
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration THINK_TIME = Duration.ofMillis(5);
  private static final int SIGTERM_EXIT_CODE = 0;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void leaderTransfersLeadershipAndExitsOnSigterm() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    int leader = cluster.awaitLeader();
    List<KvOperation> history;
    try (KvWorkload load =
        KvWorkload.start("t", cluster.clients(), 6, 5, 1).withThinkTime(THINK_TIME)) {
      load.awaitChanges(100, PROGRESS_TIMEOUT);
      cluster.member(leader).terminate();
      assertEquals(SIGTERM_EXIT_CODE, cluster.member(leader).awaitExit(EXIT_TIMEOUT));
      load.awaitChanges(100, PROGRESS_TIMEOUT);
      assertNotEquals(leader, cluster.awaitLeader(cluster.allBut(leader)));
      history = load.stop();
    }
    cluster.restart(leader);
    HistoryAssertions.assertHistory(
        new EventLog(ReplicaStates.assertConsistent(cluster).events()), history);
  }

  /** The store has unflushed writes, and a flush takes many fsyncs. */
  @Test
  void exitWaitsForNoMoreThanOneSlowFsync() {
    assumeTrue(StraceInjector.isAvailable(), "needs strace");
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(1));
    cluster.client(0).put("key", "value").orThrow();
    Path trace = cluster.directory().resolve("trace");
    try (StraceInjector unused =
        new StraceInjector(cluster.member(0).pid(), "delay_enter=3000000", trace)) {
      cluster.member(0).terminate();
      assertEquals(SIGTERM_EXIT_CODE, cluster.member(0).awaitExit(EXIT_TIMEOUT.plusSeconds(3)));
    }
    cluster.restart(0);
    assertEquals(1, cluster.client(0).get("key").orThrow().getCount());
  }
}
