package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.Status;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.HistoryAssertions;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests a member that is partitioned from its peers but reachable by clients. It must reject
 * requests that need a quorum, serve local requests, and catch up after the partition heals.
 */
@Tag("chaos")
@SuppressWarnings("NullAway.Init")
class IsolatedMemberIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The errors that a member without a quorum may return. */
  private static final Set<String> NO_QUORUM_ERRORS =
      Set.of(
          "UNAVAILABLE etcdserver: no leader",
          "UNAVAILABLE etcdserver: request timed out",
          "UNAVAILABLE etcdserver: request timed out, possibly due to connection lost",
          "UNAVAILABLE etcdserver: request timed out, possibly due to previous leader failure",
          "UNAVAILABLE etcdserver: leader changed");

  private static final Executor THREAD_PER_CALL =
      call -> {
        Thread thread = new Thread(call, "it-isolated-caller");
        thread.setDaemon(true);
        thread.start();
      };

  private static final Pattern LAG_JSON =
      Pattern.compile(
          "\"Lag\":\\{\"appliedRevision\":(\\d+),\"dispatchedRevision\":(\\d+),"
              + "\"leaderCommit\":(\\d+),\"entries\":\\d+,\"ageMillis\":(\\d+)}");

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "peer proxies are not supported with etcd");
    cluster = CLUSTERS.start(ClusterSpec.of(3).withPeerProxies());
  }

  @Test
  void isolatedFollowerServesOnlyLocalRequests() {
    isolateAndVerify(cluster.otherThan(cluster.awaitLeader()));
  }

  @Test
  void isolatedLeaderServesOnlyLocalRequests() {
    isolateAndVerify(cluster.awaitLeader());
  }

  private static void isolateAndVerify(int member) {
    MemberClient isolated = cluster.client(member);
    MemberClient other = cluster.client(cluster.otherThan(member));
    long before = isolated.put("key", "before").orThrow().getHeader().getRevision();
    WatchCreateRequest watchAll = ReplicaStates.watchAllFrom(before);
    WatchProbe watch = CLUSTERS.register(isolated.watch()).create(watchAll);
    watch.awaitRevision(0, before);
    WatchProbe requireLeaderWatch =
        CLUSTERS.register(isolated.requireLeader().watch()).create(watchAll);
    requireLeaderWatch.awaitRevision(0, before);

    long warningsBefore = heartbeatWarningCount(member);
    cluster.links().isolate(member);
    Await.until(
        "a missed-heartbeat warning",
        TIMEOUT,
        () -> heartbeatWarningCount(member) > warningsBefore);
    cluster.awaitLeader(cluster.allBut(member));
    for (int i = 0; i < 50; i++) {
      other.put("key", "during " + i).orThrow();
    }
    assertAllUnavailable(
        () -> isolated.put("key", "lost"), () -> isolated.get("key"), () -> isolated.delete("key"));
    assertEquals(
        "before", isolated.getSerializable("key").orThrow().getKvs(0).getValue().toStringUtf8());
    assertEquals(before, isolated.getSerializable("key").orThrow().getHeader().getRevision());
    assertReportsNoLeader(isolated);
    Status end = requireLeaderWatch.awaitEnd(TIMEOUT);
    assertEquals("UNAVAILABLE etcdserver: no leader", end.getCode() + " " + end.getDescription());
    assertReportsLeaderCommitAge(member, before);
    watch.requestProgress();
    watch.await(
        "a progress notification at the member's local revision",
        r -> r.getWatchId() == -1 && r.getHeader().getRevision() == before);
    assertFalse(watch.hasEnded());
    assertEquals(1, watch.events(0).size());

    cluster.links().heal();
    cluster.awaitServing(member);
    Await.until(
        "a recent commit index from the leader",
        TIMEOUT,
        () ->
            cluster.metrics(member).get("tidemark_leader_commit_age_milliseconds") < 1_000
                && cluster.metrics(member).get("tidemark_leader_commit_index") > 0);
    long last = isolated.put("key", "after").orThrow().getHeader().getRevision();
    watch.awaitRevision(0, last);
    ReplicaStates.State state = ReplicaStates.assertConsistent(cluster);
    HistoryAssertions.assertWatch(new EventLog(state.events()), watchAll, 0, watch, last);
    assertEquals("after", state.kvs().get(0).getValue().toStringUtf8());
  }

  private static long heartbeatWarningCount(int member) {
    return cluster.member(member).output().lines().stream()
        .filter(line -> line.contains("no heartbeat from the leader"))
        .count();
  }

  /** Runs the calls concurrently, because each may take the full request timeout. */
  @SafeVarargs
  private static void assertAllUnavailable(Supplier<CallResult<?>>... calls) {
    List<CompletableFuture<CallResult<?>>> attempts =
        Arrays.stream(calls)
            .map(call -> CompletableFuture.supplyAsync(call, THREAD_PER_CALL))
            .toList();
    for (CompletableFuture<CallResult<?>> attempt : attempts) {
      String outcome = attempt.join().describe();
      assertTrue(NO_QUORUM_ERRORS.contains(outcome), outcome);
    }
  }

  /**
   * Asserts that the metrics and {@code tidemarkctl endpoint status} report the member's local
   * revisions and a growing age of the leader's commit index.
   */
  private static void assertReportsLeaderCommitAge(int member, long revision) {
    MemberMetrics first = cluster.metrics(member);
    long age = first.get("tidemark_leader_commit_age_milliseconds");
    assertTrue(age >= 1_000, () -> "age " + age);
    assertEquals(revision, first.get("tidemark_applied_revision"));
    assertEquals(revision, first.get("tidemark_watch_dispatched_revision"));
    ExternalCommand.Result status =
        ExternalCommand.of(Product.script("tidemarkctl").toString())
            .withArgs("--endpoints=" + cluster.endpoint(member), "-w", "json", "endpoint", "status")
            .run(TIMEOUT);
    Matcher lag = LAG_JSON.matcher(status.out());
    assertTrue(lag.find(), status::describe);
    assertEquals(revision, Long.parseLong(lag.group(1)));
    assertEquals(revision, Long.parseLong(lag.group(2)));
    assertEquals(first.get("tidemark_leader_commit_index"), Long.parseLong(lag.group(3)));
    assertTrue(Long.parseLong(lag.group(4)) > age, status::describe);
  }

  private static void assertReportsNoLeader(MemberClient isolated) {
    Await.until(
        "the member to report no leader",
        TIMEOUT,
        () -> isolated.status().orThrow().getLeader() == 0);
    StatusResponse status = isolated.status().orThrow();
    assertTrue(status.getErrorsList().contains("etcdserver: no leader"), status::toString);
    assertEquals(
        "UNAVAILABLE etcdserver: no leader",
        isolated.requireLeader().getSerializable("key").describe());
  }
}
