package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.Await;
import io.tidemark.it.process.PortAllocator;
import io.tidemark.it.process.Product;
import io.tidemark.it.support.ClustersExtension;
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
 * Partitions by direction of connection, as a firewall rule on one peer port makes them: the
 * connections that one side opens carry nothing, and those that the other side opens work.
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
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no hook for links");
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

    // Again on new connections, which only the leader can open.
    cluster.links().resetConnections();
    assertServed(ALL_MEMBERS);

    // A change of the members needs the leader's permission.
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

  /** The leader can't replicate to it, so it must say so to its clients and disturb nothing. */
  @Test
  void followerAcceptsNoConnections() {
    cluster.links().blockInbound(follower);
    MemberClient partitioned = cluster.client(follower);
    Await.until("no leader", TIMEOUT, () -> partitioned.status().orThrow().getLeader() == 0);
    assertServed(cluster.allBut(follower));
    assertEquals(term, term());
  }

  private long term() {
    return cluster.client(leader).status().orThrow().getRaftTerm();
  }

  /** A write, a linearizable read and a keep-alive through each member, at the first attempt. */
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
