package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.HistoryAssertions;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvResult;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Restarts each member in sequence with SIGTERM, under writes through all members. No acknowledged
 * write may be lost, each restart may cause at most one leadership transfer, and writes through the
 * other members may pause only for that transfer.
 */
@Timeout(value = 8, unit = TimeUnit.MINUTES)
class RollingRestartIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * Shorter than the election timeout, so the test fails if writes have to wait for an election.
   */
  private static final Duration MAX_WRITE_PAUSE = Duration.ofMillis(2_500);

  /** Only detects a hung cluster, so that a busy machine still checks for lost writes. */
  private static final Duration MAX_WRITE_PAUSE_ON_SHARED_CPU = Duration.ofSeconds(30);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  /** In the gate, {@code RollingUpgradeIT} restarts every member under load. */
  @Tag("long")
  @Test
  void losesNoAcknowledgedWrite() {
    restartAll(MAX_WRITE_PAUSE_ON_SHARED_CPU);
  }

  @Tag("long")
  @Test
  void needsAtMostOneLeadershipTransferPerRestart() {
    assertEquals(List.of(0L, 0L, 0L), restartAll(MAX_WRITE_PAUSE));
  }

  @Tag("long")
  @Test
  void restartedMemberWarmsUpAndIsPassedOverByAStoppingLeader() {
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(3).flags("--election-timeout=3000"));
    for (int round = 0; round < 2; round++) {
      int leader = cluster.awaitLeader();

      int restarted = cluster.otherThan(leader);
      cluster.kill(restarted);
      for (int i = 0; i < 100; i++) {
        cluster.client(leader).put("k", "v").orThrow();
      }
      cluster.restart(restarted);
      assertTrue(cluster.member(restarted).recentOutput().contains("warmed up"));

      cluster.member(leader).terminate();
      assertEquals(0, cluster.member(leader).awaitExit(TimeoutScale.scale(TIMEOUT)));

      assertEquals(3 - leader - restarted, cluster.awaitLeader(cluster.allBut(leader)));
      cluster.restart(leader);
    }
  }

  @Tag("long")
  @Test
  void memberThatOnlyReplaysItsOwnLogDoesNotWarmUp() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    int follower = cluster.otherThan(cluster.awaitLeader());
    for (int i = 0; i < 200; i++) {
      cluster.client(follower).put("k", "v").orThrow();
    }
    cluster.kill(follower);
    cluster.restart(follower);

    assertTrue(cluster.metrics(follower).get("tidemark_raft_replayed_entries") >= 100);
    assertFalse(cluster.member(follower).recentOutput().contains("warmed up"));
  }

  /**
   * Restarts all members, and returns for each restart the number of term changes beyond the
   * expected leadership transfer.
   */
  private List<Long> restartAll(Duration maxPause) {
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(3).flags("--election-timeout=3000"));
    List<KvOperation> history = new ArrayList<>();
    List<Long> pauses = new ArrayList<>();
    List<Long> extraElections = new ArrayList<>();
    for (int member = 0; member < 3; member++) {
      int leader = cluster.awaitLeader();
      long term = term(cluster, leader);
      List<KvOperation> operations = restart(cluster, member);
      history.addAll(operations);
      pauses.add(longestPauseMillis(operations, member));
      long after = term(cluster, cluster.awaitLeader());
      extraElections.add(after - term - (member == leader ? 1 : 0));
    }
    System.out.println("longest write pause per restart, in ms: " + pauses);
    HistoryAssertions.assertHistory(
        new EventLog(ReplicaStates.assertConsistent(cluster).events()), history);
    for (long pause : pauses) {
      assertTrue(pause <= TimeoutScale.scale(maxPause).toMillis(), () -> "pauses " + pauses);
    }
    return extraElections;
  }

  private static long term(ProcessCluster cluster, int member) {
    return cluster.client(member).status().orThrow().getRaftTerm();
  }

  private static List<KvOperation> restart(ProcessCluster cluster, int member) {
    try (KvWorkload load = KvWorkload.start("r" + member + "-", cluster.clients(), 6, 5, member)) {
      load.awaitChanges(50, TIMEOUT);
      cluster.member(member).terminate();
      assertEquals(0, cluster.member(member).awaitExit(TimeoutScale.scale(TIMEOUT)));
      load.awaitChanges(50, TIMEOUT);
      cluster.restart(member);
      load.awaitChanges(50, TIMEOUT);
      return load.stop();
    }
  }

  /**
   * Returns the longest gap between acknowledged writes through the other members. Clients are
   * assigned to members round-robin.
   */
  private static long longestPauseMillis(List<KvOperation> history, int member) {
    List<Long> acknowledged =
        history.stream()
            .filter(o -> clientIndex(o) % 3 != member)
            .filter(o -> o.result().success().filter(KvResult.Success::changed).isPresent())
            .map(KvOperation::endNanos)
            .sorted()
            .toList();
    long longest = 0;
    for (int i = 1; i < acknowledged.size(); i++) {
      longest = Math.max(longest, acknowledged.get(i) - acknowledged.get(i - 1));
    }
    return TimeUnit.NANOSECONDS.toMillis(longest);
  }

  private static int clientIndex(KvOperation kvOperation) {
    String name = kvOperation.client();
    return Integer.parseInt(name.substring(name.indexOf('-') + 1));
  }
}
