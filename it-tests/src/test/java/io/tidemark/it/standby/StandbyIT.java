package io.tidemark.it.standby;

import static io.tidemark.it.standby.Standbys.addUser;
import static io.tidemark.it.standby.Standbys.assertFails;
import static io.tidemark.it.standby.Standbys.restartWithoutReading;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyResponse;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the clients and the operator of a standby see, with a real etcd as its source. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class StandbyIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  private ProcessCluster startEtcd() {
    return clusters.start(ClusterSpec.of(1, Product.ETCD).flags("--bcrypt-cost=4"));
  }

  @Test
  void aStandbyServesReadsAndWatchesAndThenTakesOverWithUsersAndLeases() {
    ProcessCluster etcd = startEtcd();
    addUser(etcd.client(0), "root");
    var unused = etcd.client(0).auth().authEnable(AuthEnableRequest.getDefaultInstance());
    MemberClient source = etcd.client(0).login("root", "p");
    long lease =
        source.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    source
        .txn(TxnRequest.newBuilder().addSuccess(Standbys.put("held", "", lease)).build())
        .orThrow();
    ProcessCluster cluster =
        clusters.startEmbedded(
            Standbys.of(etcd, 1).flags("--standby-user=root", "--standby-password=p"));
    MemberClient standby = cluster.client(0).login("root", "p");
    Standbys.awaitRevision(standby);

    WatchProbe watch = standby.watch().create("key", "", 0);
    watch.awaitCreated(0);
    for (int i = 0; i < 20; i++) {
      source.put("key", "v" + i).orThrow();
      assertEquals("v" + i, standby.get("key").orThrow().getKvs(0).getValue().toStringUtf8());
    }
    assertFails("its source, http://" + etcd.endpoint(0), standby.put("key", "mine"));
    assertFails("is a standby", standby.compact(2));
    assertFails("user name is empty", cluster.client(0).get("key"));
    source.compact(10).orThrow();
    Await.until(
        "the compaction", Standbys.TIMEOUT, () -> !ReplicaStates.isReadableLocally(standby, 9));
    Standbys.assertEqualHistories(source, standby, 10, 22);

    addUser(source, "late");
    PromoteStandbyRequest request = PromoteStandbyRequest.getDefaultInstance();
    assertEquals(22, Standbys.console(standby).promoteStandby(request).getRevision());
    assertTrue(Standbys.console(standby).promoteStandby(request).getAlreadyPromoted());
    assertFails("corrupt cluster", source.put("key", "old"));
    cluster.client(0).login("late", "p").put("key", "new").orThrow();
    assertEquals(23, watch.awaitEvents(0, 21).getLast().getKv().getModRevision());
    LeaseTimeToLiveResponse ttl =
        standby.lease().leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build());
    assertTrue(ttl.getTTL() > 590, ttl::toString);
    var revoked = standby.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    assertEquals(24, revoked.getHeader().getRevision());
  }

  @Test
  void aWatcherGetsARevisionThatWasMendedWithASnapshot() {
    ProcessCluster etcd = startEtcd();
    Standbys.fill(etcd.client(0), "large/");
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(etcd, 1));
    long filled = Standbys.awaitRevision(cluster.client(0));
    WatchProbe watch = cluster.client(0).watch().create("\0", "\0", 0);
    watch.awaitCreated(0);

    etcd.client(0).delete(Standbys.deletePrefix("large/")).orThrow();
    etcd.client(0).put("after", "").orThrow();
    assertEquals(filled + 2, watch.awaitEvents(0, 2001).getLast().getKv().getModRevision());
    assertEquals(2, cluster.metrics(0).get("tidemark_standby_snapshots_total"));
    Standbys.assertEqualHistories(etcd.client(0), cluster.client(0), filled, filled + 2);
  }

  @Test
  void aNewLeaseIsNeverReportedAsEndedNorWithTheTtlOfAnEarlierOne() {
    ProcessCluster etcd = startEtcd();
    MemberClient source = etcd.client(0);
    MemberClient standby = clusters.startEmbedded(Standbys.of(etcd, 1)).client(0);
    LeaseTimeToLiveRequest ask = LeaseTimeToLiveRequest.newBuilder().setID(5).build();
    assertEquals(-1, standby.lease().leaseTimeToLive(ask).getTTL());
    var unused =
        source.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(5).setTTL(100).build());
    assertEquals(100, standby.lease().leaseTimeToLive(ask).getGrantedTTL());

    var revoked = source.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(5).build());
    unused = source.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(5).setTTL(900).build());
    source.txn(TxnRequest.newBuilder().addSuccess(Standbys.put("held", "", 5)).build()).orThrow();
    assertEquals(1, standby.get("held").orThrow().getCount());
    assertEquals(900, standby.lease().leaseTimeToLive(ask).getGrantedTTL());
  }

  /** Some revisions have several events. */
  @Test
  void aBacklogOfSeveralWatchesArrivesInOrder() {
    ProcessCluster etcd =
        clusters.start(ClusterSpec.of(1, Product.ETCD).flags("--unsafe-no-fsync"));
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(etcd, 1));
    cluster.kill(0);
    IntStream.range(0, 4500)
        .parallel()
        .forEach(i -> {
          TxnRequest.Builder txn = TxnRequest.newBuilder();
          for (int key = 0; key <= i % 3; key++) {
            txn.addSuccess(Standbys.put(key + "/" + i % 50, "v".repeat(i % 1500), 0));
          }
          etcd.client(0).txn(txn.build()).orThrow();
        });

    cluster.restart(0);
    assertEquals(4501, Standbys.awaitRevision(cluster.client(0)));
    assertEquals(0, cluster.metrics(0).get("tidemark_standby_snapshots_total"));
    Standbys.assertEqualHistories(etcd.client(0), cluster.client(0), 1, 4501);
  }

  @Tag("long")
  @Test
  void withoutItsSourceAStandbyKeepsItsLeasesAndIsPromotedOnlyByForce()
      throws InterruptedException {
    ProcessCluster etcd = startEtcd();
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(etcd, 1));
    MemberClient standby = cluster.client(0);
    Standbys.awaitRevision(standby);
    long lease =
        etcd.client(0).lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(4).build()).getID();
    etcd.client(0)
        .txn(TxnRequest.newBuilder().addSuccess(Standbys.put("held", "", lease)).build())
        .orThrow();
    Standbys.awaitRevision(standby);
    WatchProbe watch = standby.watch().create("held", "", 3);
    etcd.kill(0);

    Await.until("the lag", Standbys.TIMEOUT, () -> Standbys.status(standby).getLagMillis() > 6000);
    assertFails("cannot serve a linearizable read", standby.get("held"));
    assertEquals(1, standby.getSerializable("held").orThrow().getCount());
    assertThrows(
        StatusRuntimeException.class,
        () -> Standbys.console(standby).promoteStandby(PromoteStandbyRequest.getDefaultInstance()));

    PromoteStandbyResponse forced =
        Standbys.console(standby)
            .promoteStandby(PromoteStandbyRequest.newBuilder().setForce(true).build());
    assertEquals(2, forced.getRevision());
    assertFalse(forced.getFenced());
    assertEquals(1, standby.get("held").orThrow().getCount());
    watch.await("a compaction", response -> response.getCompactRevision() > 1_000_000_000);
    Await.until(
        "the expiry", Standbys.TIMEOUT, () -> standby.get("held").orThrow().getCount() == 0);
  }

  /**
   * The load has put, replaced and deleted keys, and the first attempt to undo it is killed too.
   */
  @Tag("long")
  @Test
  void aStandbyThatLosesItsSourceInTheMiddleOfALoadIsPromotedWithItsEarlierKeys() {
    ProcessCluster etcd = startEtcd();
    MemberClient source = etcd.client(0);
    Standbys.fill(source, "old/");
    source.put("changed", "before").orThrow();
    RangeResponse before = source.range(Standbys.everything().build()).orThrow();
    ProcessCluster cluster = clusters.startWithFailpoints(Standbys.of(etcd, 1));
    cluster.kill(0);
    source.put("changed", "after").orThrow();
    source.delete(Standbys.deletePrefix("old/")).orThrow();
    Standbys.fill(source, "new/");
    source.compact(source.put("last", "").orThrow().getHeader().getRevision()).orThrow();

    killAtPart(8, cluster, () -> cluster.member(0).start());
    etcd.kill(0);
    PromoteStandbyRequest force = PromoteStandbyRequest.newBuilder().setForce(true).build();
    MemberClient standby = restartWithoutReading(cluster);
    killAtPart(
        3,
        cluster,
        () -> {
          var unused = ConsoleGrpc.newFutureStub(standby.channel()).promoteStandby(force);
        });
    assertEquals(
        before.getHeader().getRevision(),
        Standbys.console(restartWithoutReading(cluster)).promoteStandby(force).getRevision());

    RangeResponse after = standby.range(Standbys.everything().build()).orThrow();
    assertEquals(withoutModRevisions(before), withoutModRevisions(after));
    assertEquals(before.getCount(), after.getCount());
  }

  private static void killAtPart(int part, ProcessCluster cluster, Runnable start) {
    AtomicInteger parts = new AtomicInteger();
    CompletableFuture<Void> killed = new CompletableFuture<>();
    Failpoint.BEFORE_LOAD_PART.enable(() -> {
      if (parts.incrementAndGet() == part) {
        killed.join();
        throw new IllegalStateException("killed");
      }
    });
    try {
      start.run();
      Await.until("part " + part, Standbys.TIMEOUT, () -> parts.get() == part);
      cluster.kill(0);
    } finally {
      killed.complete(null);
      Failpoint.BEFORE_LOAD_PART.disable();
    }
  }

  private static List<KeyValue> withoutModRevisions(RangeResponse read) {
    return read.getKvsList().stream().map(kv -> kv.toBuilder().clearModRevision().build()).toList();
  }

  /** The source is wiped, and then has fewer revisions than the standby, as many, or more. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3, 40})
  void aStandbyHaltsIfTheHistoryOfItsSourceIsReplaced(int writes) {
    ProcessCluster etcd = startEtcd();
    IntStream.range(0, 3).forEach(i -> etcd.client(0).put("key", "first").orThrow());
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(etcd, 1));
    Standbys.awaitRevision(cluster.client(0));
    cluster.kill(0);
    etcd.kill(0);
    etcd.eraseData(0);
    etcd.restart(0);
    IntStream.range(0, writes).forEach(i -> etcd.client(0).put("key", "second").orThrow());

    MemberClient standby = restartUntilHalted(cluster);
    assertFails("has been replaced", standby.get("key"));
    assertEquals(
        "first", standby.getSerializable("key").orThrow().getKvs(0).getValue().toStringUtf8());
  }

  /** The restored source has the same cluster ID, a higher revision and a higher Raft index. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource(Product.class)
  void aStandbyHaltsIfItsSourceIsRestoredWithABump(Product product) {
    ProcessCluster source = clusters.start(ClusterSpec.of(1, product));
    String file = source.directory().resolve("snapshot.db").toString();
    ExternalCommand ctl = ExternalCommand.of(Product.script("tidemarkctl").toString());
    assertEquals(
        0,
        ctl.withArgs("--endpoints=" + source.endpoint(0), "snapshot", "save", file)
            .run(Standbys.TIMEOUT)
            .exitCode());
    source.client(0).put("only-copy", "").orThrow();
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(source, 1));
    cluster.kill(0);
    source.kill(0);
    source.eraseData(0);
    ExternalCommand.Result restored =
        (product == Product.ETCD ? EtcdBinaries.etcdutl() : ctl)
            .withArgs("snapshot", "restore", file, "--bump-revision=1000", "--mark-compacted")
            .withArgs(source.member(0).spec().initialClusterFlags().toArray(String[]::new))
            .run(Standbys.TIMEOUT);
    assertEquals(0, restored.exitCode(), restored::describe);
    source.restart(0);
    IntStream.range(0, 50).forEach(i -> source.client(0).put("key", "").orThrow());

    assertEquals(1, restartUntilHalted(cluster).getSerializable("only-copy").orThrow().getCount());
  }

  private static MemberClient restartUntilHalted(ProcessCluster cluster) {
    MemberClient standby = restartWithoutReading(cluster);
    Await.until(
        "the halt", Standbys.TIMEOUT, () -> Standbys.status(standby).getState().equals("halted"));
    return standby;
  }

  @Test
  void theSecondStandbyOfOneSourceIsNotPromotedButCanFollowTheFirst() {
    ProcessCluster etcd = startEtcd();
    etcd.client(0).put("key", "").orThrow();
    ProcessCluster first = clusters.startEmbedded(Standbys.of(etcd, 1));
    ProcessCluster second = clusters.startEmbedded(Standbys.of(etcd, 1));
    ProcessCluster chained = clusters.startEmbedded(Standbys.of(first, 1));
    Stream.of(first, second, chained).forEach(each -> Standbys.awaitRevision(each.client(0)));
    PromoteStandbyRequest request = PromoteStandbyRequest.getDefaultInstance();
    assertEquals(2, Standbys.console(first.client(0)).promoteStandby(request).getRevision());

    for (boolean force : List.of(false, true)) {
      PromoteStandbyRequest again = request.toBuilder().setForce(force).build();
      StatusRuntimeException refused =
          assertThrows(
              StatusRuntimeException.class,
              () -> Standbys.console(second.client(0)).promoteStandby(again));
      assertTrue(refused.getMessage().contains("may have been promoted"), refused::toString);
    }
    Await.until(
        "the report of the fence",
        Standbys.TIMEOUT,
        () -> Standbys.status(second.client(0)).getError().contains("another standby"));
    etcd.kill(0);
    second.kill(0);
    restartWithoutReading(second);
    Standbys.assertResult(
        1, "may have been promoted", Standbys.ctl(second, "standby promote --force"));
    first.client(0).put("key", "").orThrow();
    assertEquals(3, Standbys.console(chained.client(0)).promoteStandby(request).getRevision());
    assertFails("corrupt cluster", first.client(0).put("key", ""));
  }

  @Tag("long")
  @Test
  void theLeaderMovesToTheHighestPriorityUntilAnOperatorMovesIt() throws InterruptedException {
    ProcessCluster cluster =
        clusters.register(
            ClustersExtension.embedded(
                    ClusterSpec.of(3, Product.TIDEMARK)
                        .flags("--heartbeat-interval=30", "--election-timeout=300"))
                .start(spec ->
                    spec.name().endsWith("2") ? spec.withFlags("--leader-priority=1") : spec));
    cluster.kill(2);
    cluster.awaitLeader(Set.of(0, 1));
    cluster.restart(2);
    Await.until("the transfer", Standbys.TIMEOUT, () -> cluster.awaitLeader() == 2);

    long target = cluster.client(0).status().orThrow().getHeader().getMemberId();
    var unused =
        MaintenanceGrpc.newBlockingStub(cluster.client(2).channel())
            .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target).build());
    Thread.sleep(Duration.ofSeconds(40)); // longer than the backoff after a lost leadership
    assertEquals(0, cluster.awaitLeader());
  }
}
