package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.HistoryAssertions;
import io.tidemark.testkit.network.RelayNetwork;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvRequest;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.chaos.history.KvWorkload.Mix;
import io.tidemark.tools.chaos.history.RecordingClient;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests linearizable reads on a deposed leader that has not yet stepped down, while the new leader
 * commits writes. The reads may fail but must never be stale.
 */
@Tag("long")
@SuppressWarnings("NullAway.Init")
class StaleReadIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final int KEYS = 5;
  private static final Duration READ_THINK_TIME = Duration.ofMillis(2);
  private static final Duration WRITE_THINK_TIME = Duration.ofMillis(10);

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  /**
   * The history of all tests so far, because the checker must explain every event in the shared
   * cluster.
   */
  private static final List<KvOperation> CLUSTER_HISTORY = new ArrayList<>();

  private static ProcessCluster cluster;

  private final List<KvOperation> history = new ArrayList<>();

  /** Makes the values of each test unique. */
  private String name;

  private int leader;

  @BeforeAll
  static void start() {
    ClusterSpec spec = ClusterSpec.of(3);
    cluster = CLUSTERS.start(spec.product() == Product.TIDEMARK ? spec.withPeerProxies() : spec);
  }

  @BeforeEach
  void writeThroughTheLeader(TestInfo test) {
    name = test.getDisplayName();
    leader = cluster.awaitLeader();
    RecordingClient recordingClient =
        new RecordingClient(name, cluster.client(leader), CLUSTER_HISTORY::add);
    assertTrue(recordingClient.execute(new KvRequest.Put("key0", name)).success().isPresent());
  }

  /** Partitions the leader from the other members. */
  private interface Partition {
    void apply(RelayNetwork links, int leader);
  }

  @Test
  void noStaleReadFromLeaderThatCannotSend() {
    readFromPartitionedLeader(RelayNetwork::dropOutgoing);
  }

  @Test
  void noStaleReadFromLeaderThatCannotReceive() {
    readFromPartitionedLeader(RelayNetwork::dropIncoming);
  }

  private void readFromPartitionedLeader(Partition partition) {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "peer proxies are not supported with etcd");
    MemberClient shortTimeoutClient = cluster.client(leader).withTimeout(Duration.ofSeconds(2));
    try (KvWorkload reads =
        KvWorkload.start("r", Mix.READS, List.of(shortTimeoutClient), 8, KEYS, 1)
            .withThinkTime(READ_THINK_TIME)) {
      reads.awaitAttempts(50, TIMEOUT);
      partition.apply(cluster.links(), leader);
      cluster.awaitLeader(cluster.allBut(leader));
      try (KvWorkload writes = startWrites()) {
        writes.awaitChanges(100, TIMEOUT);
        reads.awaitAttempts(20, TIMEOUT);
        writes.awaitChanges(100, TIMEOUT);
        history.addAll(reads.stop());
        history.addAll(writes.stop());
      }
    }
    cluster.links().heal();
    cluster.awaitServing(leader);
    checkHistory();
  }

  /** Covers etcd issue 20418. */
  @Test
  void noStaleReadFromPausedLeader() {
    List<MemberClient> paused = List.of(cluster.client(leader));
    try (KvWorkload before = KvWorkload.start("b", Mix.READS, paused, 16, KEYS, 1)) {
      before.awaitAttempts(100, TIMEOUT);
      long pausedAt = System.nanoTime();
      cluster.member(leader).pause();
      cluster.awaitLeader(cluster.allBut(leader));
      try (KvWorkload writes = startWrites();
          KvWorkload during = KvWorkload.start("d", Mix.READS, paused, 16, KEYS, 2)) {
        writes.awaitChanges(150, TIMEOUT);
        Await.until(
            "the pause to last three seconds",
            TIMEOUT,
            () -> System.nanoTime() - pausedAt >= TimeUnit.SECONDS.toNanos(3));
        cluster.member(leader).resume();
        during.awaitAttempts(100, TIMEOUT);
        before.awaitAttempts(100, TIMEOUT);
        writes.awaitChanges(100, TIMEOUT);
        history.addAll(before.stop());
        history.addAll(during.stop());
        history.addAll(writes.stop());
      }
    }
    checkHistory();
  }

  private KvWorkload startWrites() {
    List<MemberClient> others = cluster.allBut(leader).stream().map(cluster::client).toList();
    return KvWorkload.start(name, Mix.PUTS, others, 4, KEYS, 3).withThinkTime(WRITE_THINK_TIME);
  }

  private void checkHistory() {
    CLUSTER_HISTORY.addAll(history);
    HistoryAssertions.assertHistory(
        new EventLog(ReplicaStates.assertConsistent(cluster).events()), CLUSTER_HISTORY);
    long reads = history.stream().filter(o -> o.result().success().isPresent()).count();
    assertTrue(reads >= 150, () -> "only " + reads + " successful operations");
  }
}
