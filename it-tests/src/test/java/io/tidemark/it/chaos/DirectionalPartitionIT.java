package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests partitions that depend on which side opened the connection, as caused by a firewall rule on
 * one peer port: connections opened by one side are blackholed, while those opened by the other
 * side work.
 */
@Tag("chaos")
@SuppressWarnings("NullAway.Init")
class DirectionalPartitionIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Set<Integer> ALL_MEMBERS = Set.of(0, 1, 2);
  private static final long TTL_SECONDS = 600;

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;

  private int leader;
  private int follower;
  private long term;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "peer proxies are not supported with etcd");
    // Otherwise MemberAdd is rejected during the health interval after connections are reset.
    cluster =
        CLUSTERS.start(ClusterSpec.of(3).withPeerProxies().flags("--strict-reconfig-check=false"));
  }

  @BeforeEach
  void findLeader() {
    leader = cluster.awaitLeader();
    follower = cluster.otherThan(leader);
    term = term();
  }

  @AfterEach
  void heal() {
    cluster.links().heal();
    ALL_MEMBERS.forEach(cluster::awaitServing);
  }

  @Test
  void leaderAcceptsNoConnections() {
    cluster.links().blockInbound(leader);
    assertServed(ALL_MEMBERS);

    // Repeat on new connections, which only the leader can open.
    cluster.links().resetConnections();
    assertServed(ALL_MEMBERS);

    // A follower must still be able to get a membership change validated by the leader.
    MemberClient client = cluster.client(follower);
    URI peerUrl = URI.create("http://127.0.0.1:" + PortAllocator.allocate());
    client.memberRemove(client.memberAdd(peerUrl, true).orThrow().getMember().getID()).orThrow();
    assertEquals(term, term());
  }

  @Test
  void oneFollowerCannotConnectToTheLeader() {
    cluster.links().blockConnections(follower, leader);
    assertServed(ALL_MEMBERS);
    assertEquals(term, term());
  }

  @Test
  void leaderOpensNoConnections() {
    cluster.links().blockOutbound(leader);
    Await.until("another leader", TIMEOUT, () -> cluster.awaitLeader() != leader);
    cluster.awaitServing(leader);
    assertServed(ALL_MEMBERS);
  }

  /**
   * The leader cannot replicate to the follower, which must report no leader without disrupting the
   * cluster.
   */
  @Test
  void followerAcceptsNoConnections() {
    cluster.links().blockInbound(follower);
    MemberClient partitioned = cluster.client(follower);
    Await.until(
        "the follower to report no leader",
        TIMEOUT,
        () -> partitioned.status().orThrow().getLeader() == 0);
    assertServed(cluster.allBut(follower));
    assertEquals(term, term());
  }

  private long term() {
    return cluster.client(leader).status().orThrow().getRaftTerm();
  }

  /**
   * Asserts that a write, a linearizable read and a keep-alive succeed on each member without
   * retries.
   */
  private static void assertServed(Set<Integer> members) {
    for (int member : members) {
      MemberClient client = cluster.client(member);
      long revision = client.put("key", "x".repeat(1 << 20)).orThrow().getHeader().getRevision();
      assertEquals(revision, client.get("key").orThrow().getKvs(0).getModRevision());
      long lease =
          LeaseGrpc.newBlockingStub(client.channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
              .getID();
      assertEquals(TTL_SECONDS, keepAlive(client, lease));
    }
  }

  private static long keepAlive(MemberClient client, long lease) {
    CompletableFuture<Long> ttl = new CompletableFuture<>();
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(client.channel())
            .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .leaseKeepAlive(
                new StreamObserver<>() {
                  @Override
                  public void onNext(LeaseKeepAliveResponse response) {
                    ttl.complete(response.getTTL());
                  }

                  @Override
                  public void onError(Throwable cause) {
                    ttl.completeExceptionally(cause);
                  }

                  @Override
                  public void onCompleted() {
                    ttl.completeExceptionally(new AssertionError("no response"));
                  }
                });
    requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    long granted = ttl.join();
    requests.onCompleted();
    return granted;
  }
}
