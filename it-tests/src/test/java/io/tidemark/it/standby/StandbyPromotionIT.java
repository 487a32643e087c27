package io.tidemark.it.standby;

import static io.tidemark.it.standby.Standbys.TIMEOUT;
import static io.tidemark.it.standby.Standbys.assertFails;
import static io.tidemark.it.standby.Standbys.assertResult;
import static io.tidemark.it.standby.Standbys.awaitResult;
import static io.tidemark.it.standby.Standbys.ctl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.RevisionStampsRequest;
import io.tidemark.api.tidemarkpb.RevisionStampsResponse;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a standby and its source never both take writes, whatever the operator has tried. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class StandbyPromotionIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  /** Runs a promotion that fails when its fence is up. */
  private static ExternalCommand.Result interrupt(ProcessCluster standby, String command) {
    Failpoint.BEFORE_PROMOTE_STANDBY.enable(() -> {
      throw Status.UNAVAILABLE.withDescription("interrupted").asRuntimeException();
    });
    try {
      return ctl(standby, command);
    } finally {
      Failpoint.BEFORE_PROMOTE_STANDBY.disable();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.5", "3.7"})
  void aPromotionIsAbortedRepeatedAndThenGuarded(String release) {
    ProcessCluster etcd = Standbys.startEtcd(clusters, release);
    Standbys.addUser(etcd.client(0), "root");
    var unused =
        etcd.client(0)
            .auth()
            .userAdd(AuthUserAddRequest.newBuilder().setName("guest").setPassword("p").build());
    var enabled = etcd.client(0).auth().authEnable(AuthEnableRequest.getDefaultInstance());
    MemberClient source = etcd.client(0).login("root", "p");
    source.put("key", "first").orThrow();
    String root = " --user=root:p";
    assertEquals(
        release.equals("3.5"),
        ctl(etcd, "standby preflight" + root).out().contains("Before 3.5.36"));
    ProcessCluster cluster =
        clusters.startWithFailpoints(
            Standbys.of(etcd, 1).flags("--standby-user=root", "--standby-password=p"));
    awaitResult(0, "following", () -> ctl(cluster, "standby status" + root));

    assertResult(1, "`standby promote --abort`", interrupt(cluster, "standby promote" + root));
    assertFails("corrupt cluster", source.delete("key"));
    assertResult(1, "promoting", ctl(cluster, "standby status" + root));
    assertResult(0, "is the fence of a standby", ctl(etcd, "alarm disarm" + root));
    assertFails("corrupt cluster", source.delete("key"));
    assertResult(0, "Aborted", ctl(cluster, "standby promote --abort" + root));
    assertEquals(List.of(), Standbys.alarms(source));
    source.put("key", "second").orThrow();
    awaitResult(0, "following", () -> ctl(cluster, "standby status" + root));

    assertResult(1, "interrupted", interrupt(cluster, "standby promote --force" + root));
    if (release.equals("3.5")) {
      Standbys.addUser(etcd.client(0).login("guest", "p"), "intruder");
    }
    ExternalCommand.Result promoted = ctl(cluster, "standby promote" + root);
    assertResult(0, "Promoted at revision 3", promoted);
    assertEquals(release.equals("3.5"), promoted.out().contains("were not copied"));
    MemberClient standby = cluster.client(0).login("root", "p");
    assertEquals(
        List.of("guest", "root"),
        standby.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList());
    standby.put("key", "third").orThrow();
    assertResult(1, "must stay fenced", ctl(cluster, "standby promote --abort" + root));

    // In etcd 3.5, this alarm ends the effect of the fence on deletions.
    AlarmMember noSpace =
        AlarmMember.newBuilder().setAlarm(AlarmType.NOSPACE).setMemberID(1).build();
    source.alarm(Standbys.alarm(AlarmRequest.AlarmAction.ACTIVATE, noSpace).build()).orThrow();
    awaitFence(source);
    Standbys.disarm(source);
    awaitFence(source);
    awaitResult(0, "The source is fenced", () -> ctl(cluster, "standby status" + root));

    cluster.kill(0);
    Standbys.disarm(source);
    source.put("key", "lost").orThrow();
    Standbys.restartWithoutReading(cluster);
    awaitFence(source);
    awaitResult(1, "after its revision 3 and up to 4", () -> ctl(cluster, "standby status" + root));
    etcd.kill(0);
    assertResult(1, "after its revision 3 and up to 4", ctl(cluster, "standby status" + root));
    assertEquals(1, cluster.metrics(0).get("tidemark_standby_source_unsafe"));
  }

  private static void awaitFence(MemberClient source) {
    Await.until(
        "the fence", TIMEOUT, () -> source.delete("none").describe().contains("corrupt cluster"));
  }

  @Test
  void aFenceWithoutEffectPromotesNothing() {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.5");
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(etcd, 1));
    List<AlarmMember> own =
        Stream.of(AlarmType.CORRUPT, AlarmType.NOSPACE)
            .map(type -> AlarmMember.newBuilder().setAlarm(type).setMemberID(1).build())
            .toList();
    own.forEach(alarm ->
        etcd.client(0)
            .alarm(Standbys.alarm(AlarmRequest.AlarmAction.ACTIVATE, alarm).build())
            .orThrow());

    assertResult(1, "still takes writes behind the fence", ctl(cluster, "standby promote"));
    assertFails("is a standby", cluster.client(0).put("key", ""));
    assertResult(0, "Aborted", ctl(cluster, "standby promote --abort"));
    assertEquals(Set.copyOf(own), Set.copyOf(Standbys.alarms(etcd.client(0))));
  }

  @Test
  void aLeaseLastsWhileItIsRenewedOnTheSource() {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.7");
    MemberClient source = etcd.client(0);
    MemberClient standby = clusters.startEmbedded(Standbys.of(etcd, 1)).client(0);
    // The lease that runs out has the longer TTL, so the other one is overdue by then.
    for (long id : List.of(1L, 2L)) {
      var unused =
          source
              .lease()
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(2 + 2 * id).build());
      source
          .txn(TxnRequest.newBuilder().addSuccess(Standbys.put("lock/" + id, "", id)).build())
          .orThrow();
    }
    try (Renewer _ = new Renewer(source, 1)) {
      try (Renewer _ = new Renewer(source, 2)) {
        var unused =
            Standbys.console(standby).promoteStandby(PromoteStandbyRequest.getDefaultInstance());
      }
      Await.until("the expiry", TIMEOUT, () -> standby.get("lock/2").orThrow().getCount() == 0);
      assertEquals(1, standby.get("lock/1").orThrow().getCount());
      etcd.kill(0);
    }
    Await.until("the last expiry", TIMEOUT, () -> standby.get("lock/1").orThrow().getCount() == 0);
  }

  /** Renews a lease on one stream, several times a second. */
  private static final class Renewer
      implements StreamObserver<LeaseKeepAliveResponse>, AutoCloseable {
    final CompletableFuture<Void> renewed = new CompletableFuture<>();
    final CompletableFuture<Status> ended = new CompletableFuture<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    Renewer(MemberClient client, long id) {
      StreamObserver<LeaseKeepAliveRequest> stream =
          LeaseGrpc.newStub(client.interceptedChannel()).leaseKeepAlive(this);
      var unused =
          timer.scheduleAtFixedRate(
              () -> stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build()),
              0,
              200,
              TimeUnit.MILLISECONDS);
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      renewed.complete(null);
    }

    @Override
    public void onError(Throwable failure) {
      ended.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      ended.complete(Status.OK);
    }

    @Override
    public void close() {
      timer.close();
    }
  }

  @Test
  void aSecondSiteTakesOverWithQuotasAndTimesAndTheFirstServesNoClient() {
    ProcessCluster first =
        clusters.startEmbedded(
            ClusterSpec.of(1, Product.TIDEMARK).flags("--root-password=p", "--bcrypt-cost=4"));
    MemberClient source = first.client(0).login("root", "p");
    String root = " --user=root:p";
    awaitResult(0, "", () -> ctl(first, "quota set /blue/ --keys=1" + root));
    source.put("/blue/a", "loaded").orThrow();
    ProcessCluster second =
        clusters.startEmbedded(
            Standbys.of(first, 1).flags("--standby-user=root", "--standby-password=p"));
    source.put("/blue/a", "followed").orThrow();
    var unused =
        source.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build());
    RevisionStampsRequest all = RevisionStampsRequest.newBuilder().setFirst(1).setLast(3).build();
    List<RevisionStampsResponse.Run> stamps =
        Standbys.console(source).revisionStamps(all).getRunsList();
    assertEquals(
        List.of("root", "root"), stamps.stream().map(RevisionStampsResponse.Run::getUser).toList());

    WatchProbe watch = source.watch().create("/blue/a", "", 0);
    watch.awaitCreated(0);
    try (Renewer renewer = new Renewer(source, 1)) {
      renewer.renewed.join();
      assertResult(0, "Promoted at revision 3", ctl(second, "standby promote" + root));
      assertEquals(EtcdError.FENCED.message(), renewer.ended.join().getDescription());
    }
    assertEquals(EtcdError.FENCED.message(), watch.awaitEnd(TIMEOUT).getDescription());
    assertFails("is fenced", source.get("/blue/a"));
    assertFails("is fenced", source.getSerializable("/blue/a"));
    assertFails("is fenced", source.txn(TxnRequest.getDefaultInstance()));
    assertEquals(EtcdError.FENCED.message(), source.watch().awaitEnd(TIMEOUT).getDescription());
    assertThrows(StatusRuntimeException.class, () -> Standbys.addUser(source, "late"));

    MemberClient promoted = second.client(0).login("root", "p");
    assertEquals(stamps, Standbys.console(promoted).revisionStamps(all).getRunsList());
    awaitResult(1, "quota", () -> ctl(second, "put /blue/b value" + root));

    second.kill(0);
    second.member(0).setSpec(second.member(0).spec().withFlags("--standby-of=http://127.0.0.1:1"));
    second.member(0).startProgram();
    assertNotEquals(0, second.member(0).awaitExit(TIMEOUT));
    assertTrue(
        second.member(0).recentOutput().contains("start all members with empty data directories"),
        second.member(0)::recentOutput);
  }

  /** Step 3 of the migration guide. */
  @Test
  void aRehearsalStopsNeitherTheSourceNorTheFirstStandby() {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.7");
    etcd.client(0).put("key", "before").orThrow();
    ProcessCluster first = clusters.startEmbedded(Standbys.of(etcd, 1));
    ProcessCluster second = clusters.startEmbedded(Standbys.of(first, 1));

    assertResult(0, "Promoted in a rehearsal", ctl(second, "standby promote"));
    second.client(0).put("key", "rehearsed").orThrow();
    etcd.client(0).put("key", "after").orThrow();
    assertEquals(3, Standbys.awaitRevision(first.client(0)));

    assertResult(0, "Promoted at revision 3", ctl(first, "standby promote"));
    first.client(0).put("key", "production").orThrow();
    awaitResult(0, "after revision 2.\n", () -> ctl(second, "standby status"));
    assertEquals(List.of(), Standbys.alarms(first.client(0)));
  }
}
