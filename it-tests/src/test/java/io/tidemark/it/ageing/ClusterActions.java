package io.tidemark.it.ageing;

import static io.tidemark.it.ageing.AgeingCluster.THIRD;
import static io.tidemark.it.ageing.AgeingCluster.TIMEOUT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.DowngradeRequest;
import io.tidemark.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import java.net.URI;

/** The bodies of the {@link Action}s of operators and of failures. Each runs on one thread. */
@SuppressWarnings("CheckReturnValue") // a blocking stub throws if its call fails
final class ClusterActions {
  private static final String LARGE_VALUE = "x".repeat(AgeingCluster.THIRD_QUOTA_BYTES);
  private static final String INSTALLS = "tidemark_snapshot_installs_total";
  private static final Metadata.Key<String> READ_REPLICA =
      Metadata.Key.of("tidemark-read-replica", Metadata.ASCII_STRING_MARSHALLER);

  private ClusterActions() {}

  static void raiseAlarmAndHoldLevel(AgeingCluster cluster, long number) {
    cluster.setAuthEnabled(false);
    // The put is repeated, because the leader may disarm the alarm before it is seen.
    Await.until(
        "the alarm",
        TIMEOUT,
        () -> {
          assertEquals(
              "RESOURCE_EXHAUSTED " + EtcdError.NO_SPACE.message(),
              cluster.root(THIRD).put("k", LARGE_VALUE).describe());
          AlarmRequest list = AlarmRequest.getDefaultInstance();
          return cluster.root(0).alarm(list).orThrow().getAlarmsCount() > 0;
        });
    cluster.setAuthEnabled(true);
    MemberClient root = cluster.root(0);
    root.alarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setAlarm(AlarmType.NOSPACE)
                .setMemberID(cluster.id(THIRD))
                .build())
        .orThrow();

    DowngradeRequest.Builder hold =
        DowngradeRequest.newBuilder().setVersion(SupportedLevels.IMPLEMENTED.max().release());
    maintenance(root).downgrade(hold.setAction(DowngradeAction.ENABLE).build());
    maintenance(root).downgrade(hold.setAction(DowngradeAction.CANCEL).build());
  }

  /** Every second learner is a read replica. None is ever started. */
  static void addAndRemoveLearner(AgeingCluster cluster, long number) {
    MemberClient root = cluster.root(0);
    Metadata headers = new Metadata();
    headers.put(READ_REPLICA, Boolean.toString(number % 2 == 0));
    String host = "http://127.1.%d.%d".formatted(number / 250 % 250, 1 + number % 250);
    long id =
        ClusterGrpc.newBlockingStub(root.interceptedChannel())
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .memberAdd(
                MemberAddRequest.newBuilder().addPeerURLs(host + ":1").setIsLearner(true).build())
            .getMember()
            .getID();
    root.memberUpdate(id, URI.create(host + ":2")).orThrow();
    root.memberRemove(id).orThrow();
  }

  static void joinPromoteAndRemove(AgeingCluster cluster, long number) {
    ProcessCluster processes = cluster.processes;
    MemberProcess visitor = processes.member(cluster.visitor);
    MemberClient root = cluster.root(0);
    URI url = visitor.spec().peerUrl();
    long id = root.memberAdd(url, true).orThrow().getMember().getID();
    String initial = processes.member(0).spec().initialCluster();
    processes.join(cluster.visitor, initial + "," + visitor.spec().name() + "=" + url);
    Await.until("the promotion", TIMEOUT, () -> root.memberPromote(id).isSuccess());
    root.memberRemove(id).orThrow();
    visitor.kill();
    processes.eraseData(cluster.visitor);
  }

  static void moveLeader(AgeingCluster cluster, long number) {
    makeLeader(cluster, (int) (number % AgeingCluster.MEMBERS.size()));
    ClientActions.createAndDeleteKey(cluster, number);
  }

  static void makeLeader(AgeingCluster cluster, int member) {
    long target = cluster.id(member);
    Await.until(
        "the leadership of m" + member,
        TIMEOUT,
        () -> {
          long leader = cluster.root(member).status().orThrow().getLeader();
          AgeingCluster.MEMBERS.stream()
              .filter(other -> other != member && cluster.id(other) == leader)
              .forEach(other -> transferLeadership(cluster.root(other), target));
          return cluster.root(member).status().orThrow().getLeader() == target;
        });
  }

  private static void transferLeadership(MemberClient leader, long target) {
    maintenance(leader).moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target).build());
  }

  /** Pauses the third member until the leader has purged the entries that it needs. */
  static void installSnapshot(AgeingCluster cluster, long number) {
    ProcessCluster processes = cluster.processes;
    MemberClient root = cluster.root(0);
    long installs = processes.metrics(THIRD).get(INSTALLS);
    processes.member(THIRD).pause();
    for (int i = 0; i < 4; i++) { // more than the leader has in flight
      root.put("k", LARGE_VALUE).orThrow();
    }
    long missed = root.status().orThrow().getRaftIndex();
    while (DataDirInspector.of(processes, 0).firstLogIndex() <= missed) {
      makeLeader(cluster, 1); // many terms cause a snapshot sooner than writes do
      makeLeader(cluster, 0);
    }
    cluster.compact();
    processes.member(THIRD).resume();
    Await.until("the snapshot", TIMEOUT, () -> processes.metrics(THIRD).get(INSTALLS) > installs);
    processes.client(THIRD).withTimeout(TIMEOUT).withToken(cluster.rootToken()).get("k");
  }

  /** Stops the third member, in turn with SIGKILL and with SIGTERM. */
  static void restart(AgeingCluster cluster, long number) {
    ClientActions.createAndDeleteKey(cluster, number);
    MemberProcess member = cluster.processes.member(THIRD);
    if (number % 2 == 0) {
      member.kill();
    } else {
      member.terminate();
      member.awaitExit(TIMEOUT);
    }
    cluster.processes.restart(THIRD);
  }

  private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(MemberClient client) {
    return MaintenanceGrpc.newBlockingStub(client.interceptedChannel());
  }
}
