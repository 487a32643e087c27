package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the life of a read replica, from {@code member add} to {@code member remove}. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class ReadReplicaIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final URI UNUSED_URL = URI.create("http://127.0.0.1:1");

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  @Tag("operations")
  void servesClientsButNeverVotes() throws Exception {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no read replicas");
    ProcessCluster cluster =
        clustersExtension.start(
            ClusterSpec.of(1).flags("--auto-promote-learners", "--election-timeout=500"));
    MemberClient voter = cluster.client(0);
    TidemarkctlRunner member = TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(0), "member");
    MemberSpec spec = cluster.member(cluster.allocateMember()).spec();
    var added = member.with("add", "m1", "--read-replica", "--peer-urls=" + spec.peerUrl()).run();
    assertEquals(0, added.exitCode(), added::describe);
    assertRejected(
        "etcdserver: invalid value \"yes\" of tidemark-read-replica: the valid values are true and false",
        voter.withHeader("tidemark-read-replica", "yes").memberAdd(UNUSED_URL, false));

    cluster.join(1, cluster.member(0).spec().initialCluster() + ",m1=" + spec.peerUrl());
    MemberClient replica = cluster.client(1);
    long id = replica.status().orThrow().getHeader().getMemberId();
    assertServesKeysAndWatches(voter, replica);
    assertWatchersAreListed(cluster);
    assertServesLeasesAndLocks(replica);
    try (InputStream body = spec.clientUrl().resolve("/readyz").toURL().openStream()) {
      assertEquals("ok\n", new String(body.readAllBytes(), StandardCharsets.UTF_8));
    }
    assertEquals(1, cluster.metrics(1).get("tidemark_is_read_replica"));
    assertRejected(EtcdError.READ_REPLICA_NOT_PROMOTABLE.message(), replica.memberPromote(id));

    // The default of --max-learners is 1.
    long learner = voter.memberAdd(UNUSED_URL, true).orThrow().getMember().getID();
    assertEquals(
        "%x, started, m1, %s, %s, true\n".formatted(id, spec.peerUrl(), spec.clientUrl()),
        member.with("list", "--read-replicas").run().out());
    voter.memberRemove(learner).orThrow();
    assertServesAuthentication(replica);

    try (WatchProbe watch = replica.requireLeader().watch().create("k", "", 0)) {
      watch.awaitCreated(0);
      cluster.member(0).pause();
      assertEquals(EtcdError.NO_LEADER.message(), watch.awaitEnd(TIMEOUT).getDescription());
    }
    assertEquals(0, replica.status().orThrow().getLeader());
    assertEquals("2", replica.getSerializable("k").orThrow().getKvs(0).getValue().toStringUtf8());
    cluster.member(0).resume();
    replica.put("k", "3").orThrow();

    voter.memberRemove(id).orThrow();
    assertEquals(0, cluster.member(1).awaitExit(TIMEOUT));
  }

  private static void assertWatchersAreListed(ProcessCluster cluster) {
    try (WatchProbe watch = cluster.client(1).watch().create("listed", "", 100)) {
      watch.awaitCreated(0);
      for (int member : cluster.all()) {
        TidemarkctlRunner watchers =
            TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(member), "watchers", "listed");
        Await.until(
            "the replica's watcher and its lag",
            TIMEOUT,
            () -> watchers.run().out().matches("MEMBER.*\nm1 .* \"listed\" +synced +0 +100 +0\n"));
      }
    }
  }

  private static void assertServesKeysAndWatches(MemberClient voter, MemberClient replica) {
    try (WatchProbe watch = replica.watch().create("k", "", 0)) {
      long watchId = watch.awaitCreated(0).getWatchId();
      voter.put("k", "1").orThrow();
      assertEquals("1", replica.get("k").orThrow().getKvs(0).getValue().toStringUtf8());
      replica.put("k", "2").orThrow();
      assertEquals("2", voter.get("k").orThrow().getKvs(0).getValue().toStringUtf8());
      assertEquals(
          List.of("1", "2"),
          watch.awaitEvents(watchId, 2).stream()
              .map(event -> event.getKv().getValue().toStringUtf8())
              .toList());
    }
  }

  private static void assertServesLeasesAndLocks(MemberClient replica) throws Exception {
    long lease =
        replica.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    var keepAlive = LeaseGrpc.newBlockingV2Stub(replica.channel()).leaseKeepAlive();
    keepAlive.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    assertEquals(600, keepAlive.read().getTTL());
    keepAlive.halfClose();
    ByteString name = ByteString.copyFromUtf8("name");
    String key = "name/" + Long.toHexString(lease);
    assertEquals(
        key,
        LockGrpc.newBlockingStub(replica.channel())
            .lock(LockRequest.newBuilder().setName(name).setLease(lease).build())
            .getKey()
            .toStringUtf8());
    assertEquals(
        key,
        ElectionGrpc.newBlockingStub(replica.channel())
            .campaign(CampaignRequest.newBuilder().setName(name).setLease(lease).build())
            .getLeader()
            .getKey()
            .toStringUtf8());
  }

  private static void assertServesAuthentication(MemberClient replica) {
    replica
        .auth()
        .userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("r").build());
    replica
        .auth()
        .userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    replica.auth().authEnable(AuthEnableRequest.getDefaultInstance());
    assertRejected(EtcdError.USER_EMPTY.message(), replica.get("k"));
    replica.login("root", "r").auth().authDisable(AuthDisableRequest.getDefaultInstance());
  }

  private static void assertRejected(String message, CallResult<?> result) {
    assertEquals(
        message,
        result instanceof CallResult.Failure<?> failure
            ? failure.status().getDescription()
            : "succeeded");
  }
}
