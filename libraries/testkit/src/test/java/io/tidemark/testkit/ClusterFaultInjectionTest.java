package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(120)
class ClusterFaultInjectionTest {
  @RegisterExtension
  static final TidemarkClusterExtension extension =
      new TidemarkClusterExtension(TidemarkCluster.builder().withNodes(3).withPrefix("faults"));

  private final TidemarkCluster cluster = extension.cluster();

  @AfterEach
  void restoreCluster() {
    cluster.heal();
    cluster.members().forEach(TidemarkMember::resume);
    cluster.start();
  }

  @Test
  void writesContinueAfterLeaderIsKilledAndItRejoins() throws Exception {
    try (StringKvClient stringKvClient = StringKvClient.connect(cluster)) {
      stringKvClient.put("killed", "before");
      TidemarkMember leader = cluster.awaitLeader();
      URI endpoint = leader.clientEndpoint();
      leader.kill();
      assertFalse(leader.isRunning());
      stringKvClient.put("killed", "meanwhile");
      leader.start();
      assertEquals(endpoint, leader.clientEndpoint());
      try (StringKvClient restartedClient = StringKvClient.connect(leader)) {
        assertEquals(List.of("meanwhile"), restartedClient.get("killed"));
      }
    }
  }

  @Test
  @Tag("slow")
  void restartKeepsDataAndEndpoints() throws Exception {
    List<URI> endpoints = cluster.clientEndpoints();
    try (StringKvClient stringKvClient = StringKvClient.connect(cluster)) {
      stringKvClient.put("restarted", "kept");
      cluster.restart();
      assertEquals(endpoints, cluster.clientEndpoints());
      assertEquals(List.of("kept"), stringKvClient.get("restarted"));
    }
  }

  @Test
  void acknowledgedWritesSurviveKillingAllMembers() throws Exception {
    try (StringKvClient stringKvClient = StringKvClient.connect(cluster)) {
      stringKvClient.put("all-killed", "kept");
      cluster.members().forEach(TidemarkMember::kill);
      cluster.start();
      assertEquals(List.of("kept"), stringKvClient.get("all-killed"));
    }
  }

  @Test
  void pausedMemberDoesNotRespondUntilResumed() throws Exception {
    TidemarkMember leader = cluster.awaitLeader();
    TidemarkMember paused = cluster.member(leader.index() == 0 ? 1 : 0);
    try (StringKvClient one = StringKvClient.connect(paused);
        StringKvClient others = StringKvClient.connect(leader)) {
      one.put("paused", "before");
      paused.pause();
      CompletableFuture<List<String>> pendingGet = one.getAsync("paused", true);
      assertThrows(TimeoutException.class, () -> pendingGet.get(300, TimeUnit.MILLISECONDS));
      others.put("paused", "meanwhile");
      paused.resume();
      assertEquals(1, pendingGet.get(30, TimeUnit.SECONDS).size());
      assertEquals(List.of("meanwhile"), one.get("paused"));
    }
  }

  @Test
  void isolatedLeaderIsReplacedAndCatchesUp() throws Exception {
    TidemarkMember former = cluster.awaitLeader();
    try (StringKvClient isolatedClient = StringKvClient.connect(former)) {
      isolatedClient.put("cut", "before");
      cluster.isolate(former);
      TidemarkMember next = cluster.awaitLeaderOtherThan(former);
      assertNotEquals(former, next);
      try (StringKvClient majority = StringKvClient.connect(next)) {
        majority.put("cut", "meanwhile");
      }
      assertEquals(List.of("before"), isolatedClient.getSerializable("cut"));
      cluster.heal();
      assertEquals(List.of("meanwhile"), isolatedClient.get("cut"));
    }
  }

  @Test
  void supportsOneWayPartition() throws Exception {
    TidemarkMember leader = cluster.awaitLeader();
    TidemarkMember follower = cluster.member(leader.index() == 0 ? 1 : 0);
    try (StringKvClient stringKvClient = StringKvClient.connect(leader);
        StringKvClient followerClient = StringKvClient.connect(follower)) {
      stringKvClient.put("deaf", "before");
      assertEquals(List.of("before"), followerClient.get("deaf"));
      cluster.cutOneWay(leader, follower);
      stringKvClient.put("deaf", "meanwhile");
      assertEquals(List.of("before"), followerClient.getSerializable("deaf"));
      cluster.heal();
      assertEquals(List.of("meanwhile"), followerClient.get("deaf"));
    }
  }
}
