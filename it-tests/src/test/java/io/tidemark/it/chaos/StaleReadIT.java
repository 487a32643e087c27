package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.checker.EventLog;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.history.Action;
import io.tidemark.it.history.Operation;
import io.tidemark.it.history.Recorder;
import io.tidemark.it.history.Workload;
import io.tidemark.it.history.Workload.Mix;
import io.tidemark.it.process.Await;
import io.tidemark.it.process.Product;
import io.tidemark.it.proxy.PeerLinks;
import io.tidemark.it.rig.ClusterPlan;
import io.tidemark.it.rig.ProcessCluster;
import io.tidemark.it.rig.Replicas;
import io.tidemark.it.support.Clusters;
import io.tidemark.it.support.Judged;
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
 * A leader that no longer leads, and doesn't know it, under linearizable reads while others write:
 * it may refuse, but never answer from the past.
 */
@Tag("chaos")
@SuppressWarnings("NullAway.Init")
class StaleReadIT {
  private static final Duration PATIENCE = Duration.ofSeconds(40);
  private static final int KEYS = 5;
  private static final Duration READ_THINK = Duration.ofMillis(2);
  private static final Duration WRITE_THINK = Duration.ofMillis(10);

  @RegisterExtension static final Clusters CLUSTERS = Clusters.perClass();

  /** Of all tests so far: the checker needs the cause of every event in the shared cluster. */
  private static final List<Operation> HISTORY = new ArrayList<>();

  private static ProcessCluster cluster;

  private final List<Operation> history = new ArrayList<>();

  /** Makes the values of each test unique. */
  private String name;

  private int leader;

  @BeforeAll
  static void start() {
    ClusterPlan plan = ClusterPlan.of(3);
    cluster = CLUSTERS.start(plan.product() == Product.TIDEMARK ? plan.onLinks() : plan);
  }

  @BeforeEach
  void writeThroughTheLeader(TestInfo test) {
    name = test.getDisplayName();
    leader = cluster.awaitLeader();
    Recorder recorder = new Recorder(name, cluster.client(leader), HISTORY::add);
    assertTrue(recorder.perform(new Action.Put("key0", name)).done().isPresent());
  }

  /** Cuts the leader's network in some way. */
  private interface Cut {
    void apply(PeerLinks links, int leader);
  }

  @Test
  void idleLeaderThatIsNotHeard() {
    readsThroughACutLeader(PeerLinks::mute);
  }

  @Test
  void idleLeaderThatHearsNobody() {
    readsThroughACutLeader(PeerLinks::deafen);
  }

  private void readsThroughACutLeader(Cut cut) {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no hook for links");
    MemberClient brief = cluster.client(leader).patient(Duration.ofSeconds(2));
    try (Workload reads =
        Workload.start("r", Mix.READS, List.of(brief), 8, KEYS, 1).think(READ_THINK)) {
      reads.awaitAttempts(50, PATIENCE);
      cut.apply(cluster.links(), leader);
      cluster.awaitLeader(cluster.allBut(leader));
      try (Workload writes = startWrites()) {
        writes.awaitChanges(100, PATIENCE);
        reads.awaitAttempts(20, PATIENCE);
        writes.awaitChanges(100, PATIENCE);
        history.addAll(reads.stop());
        history.addAll(writes.stop());
      }
    }
    cluster.links().heal();
    cluster.awaitServing(leader);
    checkHistory();
  }

  /** etcd 20418. */
  @Test
  void leaderStoppedUnderReads() {
    List<MemberClient> paused = List.of(cluster.client(leader));
    try (Workload before = Workload.start("b", Mix.READS, paused, 16, KEYS, 1)) {
      before.awaitAttempts(100, PATIENCE);
      long pausedAt = System.nanoTime();
      cluster.member(leader).pause();
      cluster.awaitLeader(cluster.allBut(leader));
      try (Workload writes = startWrites();
          Workload during = Workload.start("d", Mix.READS, paused, 16, KEYS, 2)) {
        writes.awaitChanges(150, PATIENCE);
        Await.until(
            "three seconds of pause",
            PATIENCE,
            () -> System.nanoTime() - pausedAt >= TimeUnit.SECONDS.toNanos(3));
        cluster.member(leader).resume();
        during.awaitAttempts(100, PATIENCE);
        before.awaitAttempts(100, PATIENCE);
        writes.awaitChanges(100, PATIENCE);
        history.addAll(before.stop());
        history.addAll(during.stop());
        history.addAll(writes.stop());
      }
    }
    checkHistory();
  }

  private Workload startWrites() {
    List<MemberClient> others = cluster.allBut(leader).stream().map(cluster::client).toList();
    return Workload.start(name, Mix.PUTS, others, 4, KEYS, 3).think(WRITE_THINK);
  }

  private void checkHistory() {
    HISTORY.addAll(history);
    Judged.assertHistory(new EventLog(Replicas.agreed(cluster).events()), HISTORY);
    long reads = history.stream().filter(o -> o.outcome().done().isPresent()).count();
    assertTrue(reads >= 150, () -> "only " + reads + " answers");
  }
}
