package io.tidemark.it.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.MembersResponse;
import io.tidemark.api.tidemarkpb.RevisionTimeRequest;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Starts standbys, and compares them with their sources through the client API. */
final class Standbys {
  static final Duration TIMEOUT = Duration.ofSeconds(60);
  static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private Standbys() {}

  static ClusterSpec of(ProcessCluster source, int members) {
    String urls =
        source.all().stream()
            .map(i -> "http://" + source.endpoint(i))
            .collect(Collectors.joining(","));
    return ClusterSpec.of(members, Product.TIDEMARK).flags("--standby-of=" + urls);
  }

  /** Starts one member of etcd 3.5 or 3.7. */
  static ProcessCluster startEtcd(ClustersExtension clusters, String release, String... flags) {
    return clusters.register(
        ClusterSpec.of(1, Product.ETCD)
            .flags("--bcrypt-cost=4", "--unsafe-no-fsync")
            .flags(flags)
            .startAfter(member -> {
              if (release.equals("3.5")) {
                member.setProgram(EtcdBinaries.oldEtcd());
              }
            }));
  }

  static MemberClient restartWithoutReading(ProcessCluster cluster) {
    cluster.member(0).start();
    cluster.member(0).awaitReadyLine(TIMEOUT);
    cluster.client(0).resetConnectBackoff();
    return cluster.client(0);
  }

  /** Runs {@code tidemarkctl} on a cluster. */
  static ExternalCommand.Result ctl(ProcessCluster cluster, String arguments) {
    return TidemarkctlRunner.of("--endpoints=" + cluster.endpoints())
        .with(arguments.split(" ", -1))
        .run();
  }

  static void assertResult(int exitCode, String text, ExternalCommand.Result result) {
    assertTrue(result.exitCode() == exitCode && result.describe().contains(text), result::describe);
  }

  /** Repeats a command until it has this result. */
  static void awaitResult(int exitCode, String text, Supplier<ExternalCommand.Result> command) {
    AtomicReference<ExternalCommand.Result> last = new AtomicReference<>();
    try {
      Await.until(
          text,
          TIMEOUT,
          () ->
              last.updateAndGet(_ -> command.get()).exitCode() == exitCode
                  && last.get().describe().contains(text));
    } finally {
      assertResult(exitCode, text, last.get());
    }
  }

  static void assertFails(String text, CallResult<?> result) {
    assertTrue(!result.isSuccess() && result.describe().contains(text), result::describe);
  }

  /** Adds a user with the role root and the password {@code p}. */
  static void addUser(MemberClient client, String name) {
    var unused =
        client
            .auth()
            .userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("p").build());
    var alsoUnused =
        client
            .auth()
            .userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole("root").build());
  }

  static AlarmRequest.Builder alarm(AlarmRequest.AlarmAction action, AlarmMember alarm) {
    return AlarmRequest.newBuilder()
        .setAction(action)
        .setAlarm(alarm.getAlarm())
        .setMemberID(alarm.getMemberID());
  }

  static List<AlarmMember> alarms(MemberClient client) {
    return client.alarm(AlarmRequest.getDefaultInstance()).orThrow().getAlarmsList();
  }

  /** Does what a maintenance job with {@code etcdctl alarm disarm} does. */
  static void disarm(MemberClient client) {
    alarms(client)
        .forEach(alarm ->
            client.alarm(alarm(AlarmRequest.AlarmAction.DEACTIVATE, alarm).build()).orThrow());
  }

  /** Returns the time of a revision, or 0 if it has none. */
  static long timeOf(MemberClient client, long revision) {
    return console(client)
        .revisionTime(RevisionTimeRequest.newBuilder().setRevision(revision).build())
        .getTimeMillis();
  }

  static ConsoleGrpc.ConsoleBlockingStub console(MemberClient client) {
    return ConsoleGrpc.newBlockingStub(client.interceptedChannel()).withDeadlineAfter(TIMEOUT);
  }

  static StandbyStatus status(MemberClient client) {
    MembersResponse response = console(client).members(MembersRequest.getDefaultInstance());
    return response.getMembersList().stream()
        .filter(member -> member.getMember().getID() == response.getHeader().getMemberId())
        .findAny()
        .orElseThrow()
        .getStatus()
        .getStandby();
  }

  static RangeRequest.Builder everything() {
    return RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO);
  }

  /** Waits for a linearizable read, and returns its revision. */
  static long awaitRevision(MemberClient client) {
    return Await.value(
        "a linearizable read",
        TIMEOUT,
        () ->
            client.get("none") instanceof CallResult.Success<RangeResponse>(RangeResponse read)
                ? read.getHeader().getRevision()
                : null);
  }

  static Map<Long, Long> grantedTtls(MemberClient client) {
    return client
        .lease()
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(lease ->
            client
                .lease()
                .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease.getID()).build()))
        .collect(
            Collectors.toMap(
                LeaseTimeToLiveResponse::getID, LeaseTimeToLiveResponse::getGrantedTTL));
  }

  /** Returns the events of a closed range of revisions. */
  static List<Event> history(MemberClient client, long first, long last) {
    try (WatchProbe watch = client.watch()) {
      watch.create(WatchProbe.request("\0", "\0", first).setPrevKv(true).build());
      watch.awaitRevision(0, last);
      return watch.events(0).stream()
          .filter(event -> event.getKv().getModRevision() <= last)
          .toList();
    }
  }

  /** Compares the keys at both ends of a range of revisions, and the events in between. */
  static void assertEqualHistories(
      MemberClient source, MemberClient standby, long first, long last) {
    for (long revision : List.of(first, last)) {
      RangeRequest request = everything().setRevision(revision).build();
      assertEquals(
          source.range(request).orThrow().getKvsList(),
          standby.range(request).orThrow().getKvsList());
    }
    if (first < last) {
      assertEquals(history(source, first + 1, last), history(standby, first + 1, last));
    }
  }

  static RequestOp put(String key, String value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .setLease(lease))
        .build();
  }

  static DeleteRangeRequest deletePrefix(String prefix) {
    KeyRange range = KeyRange.prefix(ByteString.copyFromUtf8(prefix));
    return DeleteRangeRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.rangeEnd())
        .build();
  }

  /** Writes keys whose deletion in one revision is too large for an entry of the standby's log. */
  static void fill(MemberClient source, String prefix) {
    for (int batch = 0; batch < 16; batch++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 0; i < 125; i++) {
        txn.addSuccess(put(prefix + "x".repeat(990) + (batch * 125 + i), "", 0));
      }
      var unused = source.txn(txn.build());
    }
  }
}
