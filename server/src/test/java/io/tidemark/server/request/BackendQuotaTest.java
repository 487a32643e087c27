package io.tidemark.server.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DefragmentRequest;
import io.tidemark.api.etcdserverpb.DefragmentResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DowngradeRequest;
import io.tidemark.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import io.tidemark.api.etcdserverpb.DowngradeResponse;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.MoveLeaderResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.ListQuotasRequest;
import io.tidemark.api.tidemarkpb.Quota;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.server.testing.Conditions;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests the backend quota, alarms and other Maintenance RPCs over gRPC. */
@Tag("slow")
final class BackendQuotaTest {
  private static final String NO_SPACE = "etcdserver: mvcc: database space exceeded";

  @TempDir Path data;
  private SingleMemberCluster server;
  private KVGrpc.KVBlockingStub kv;
  private MaintenanceGrpc.MaintenanceBlockingStub maintenance;

  @BeforeEach
  void start() throws Exception {
    server = SingleMemberCluster.start(data, "--quota-backend-bytes=200000");
    kv = KVGrpc.newBlockingStub(server.channel);
    maintenance = MaintenanceGrpc.newBlockingStub(server.channel);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void noSpaceAlarmRejectsWritesUntilThereIsSpace() throws InterruptedException {
    for (int n = 0; n < 4; n++) {
      put("k", 40_000);
    }
    StatusResponse before = status();
    assertEquals(List.of(), before.getErrorsList());
    assertRejected(Status.Code.RESOURCE_EXHAUSTED, NO_SPACE, () -> put("k", 150_000));
    AlarmMember alarm =
        AlarmMember.newBuilder()
            .setMemberID(before.getHeader().getMemberId())
            .setAlarm(AlarmType.NOSPACE)
            .build();
    assertEquals(List.of(alarm), alarms(AlarmAction.GET, 0, AlarmType.NONE));
    assertEquals(
        List.of(
            "memberID:"
                + Long.toUnsignedString(before.getHeader().getMemberId())
                + " alarm:NOSPACE"),
        status().getErrorsList());
    assertRejected(Status.Code.RESOURCE_EXHAUSTED, NO_SPACE, () -> put("k", 1));
    assertRejected(Status.Code.RESOURCE_EXHAUSTED, NO_SPACE, () -> put("", 150_000));
    assertRejected(
        Status.Code.RESOURCE_EXHAUSTED,
        NO_SPACE,
        () -> kv.txn(TxnRequest.newBuilder().addFailure(op("k")).build()));
    assertRejected(
        Status.Code.RESOURCE_EXHAUSTED,
        NO_SPACE,
        () ->
            LeaseGrpc.newBlockingStub(server.channel)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()));
    assertRejected(
        Status.Code.UNKNOWN,
        NO_SPACE,
        () ->
            LockGrpc.newBlockingStub(server.channel)
                .lock(LockRequest.newBuilder().setName(bytes("l")).setLease(1).build()));
    long revision = status().getHeader().getRevision();
    assertEquals(5, revision, "rejected writes must not change the revision");
    RangeRequest range = RangeRequest.newBuilder().setKey(bytes("k")).build();
    assertEquals(1, kv.range(range).getCount());
    RequestOp read = RequestOp.newBuilder().setRequestRange(range).build();
    assertTrue(kv.txn(TxnRequest.newBuilder().addSuccess(read).build()).getSucceeded());
    assertEquals(
        List.of(alarm), alarms(AlarmAction.DEACTIVATE, alarm.getMemberID(), AlarmType.NOSPACE));
    assertEquals(List.of(), alarms(AlarmAction.GET, 0, AlarmType.NONE));
    assertRejected(Status.Code.RESOURCE_EXHAUSTED, NO_SPACE, () -> put("k", 150_000));
    assertEquals(List.of(alarm), alarms(AlarmAction.GET, 0, AlarmType.NONE));

    assertEquals(
        1, kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("k")).build()).getDeleted());
    kv.compact(CompactionRequest.newBuilder().setRevision(revision + 1).build());
    assertEquals(
        DefragmentResponse.getDefaultInstance(),
        maintenance.defragment(DefragmentRequest.getDefaultInstance()));
    assertTrue(status().getDbSize() < 50_000, () -> "size " + status().getDbSize());
    Conditions.await(() -> alarms(AlarmAction.GET, 0, AlarmType.NONE).isEmpty());
    assertEquals(revision + 2, put("k", 1).getHeader().getRevision());
  }

  /** Their quotas leave the store 2,000 bytes, which is less than a write or their headroom. */
  @Test
  void tenantsWhoseQuotasFitIntoTheStoreRaiseNoAlarm() throws InterruptedException {
    var console = ConsoleGrpc.newBlockingStub(server.channel);
    List<String> tenants = List.of("a/", "b/");
    for (String tenant : tenants) {
      console.setQuota(
          SetQuotaRequest.newBuilder().setPrefix(bytes(tenant)).setMaxBytes(99_000).build());
      put(tenant + "large", 97_000);
    }
    for (String tenant : tenants) {
      StatusRuntimeException full =
          assertThrows(
              StatusRuntimeException.class,
              () -> IntStream.range(0, 100).forEach(_ -> put(tenant + "churn", 900)));
      assertEquals(Status.Code.RESOURCE_EXHAUSTED, full.getStatus().getCode());
      assertTrue(full.toString().contains('"' + tenant + "\" uses 10"), full::toString);
    }
    StatusRuntimeException locked =
        assertThrows(
            StatusRuntimeException.class,
            () ->
                LockGrpc.newBlockingStub(server.channel)
                    .lock(
                        LockRequest.newBuilder()
                            .setName(bytes("a/l"))
                            .setLease(grantedLease())
                            .build()));
    assertTrue(
        locked
            .toString()
            .contains("RESOURCE_EXHAUSTED: etcdserver: quota of a prefix exceeded: \"a/\""),
        locked::toString);
    assertTrue(status().getDbSizeInUse() > 200_000);
    assertEquals(List.of(), alarms(AlarmAction.GET, 0, AlarmType.NONE));

    long deleted =
        kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("a/large")).build())
            .getHeader()
            .getRevision();
    kv.compact(CompactionRequest.newBuilder().setRevision(deleted).build());
    Conditions.await(() ->
        console.listQuotas(ListQuotasRequest.getDefaultInstance()).getQuotasList().stream()
            .map(Quota::getHistoryBytes)
            .toList()
            .equals(List.of(0L, 0L)));
    assertEquals(deleted + 1, put("a/large", 97_000).getHeader().getRevision());
  }

  @Test
  void aWriteThatIsInvalidOrNotPermittedRaisesNoAlarm() {
    assertRejected(
        Status.Code.INVALID_ARGUMENT, "etcdserver: key is not provided", () -> put("", 300_000));
    var auth = AuthGrpc.newBlockingStub(server.channel);
    auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    assertRejected(
        Status.Code.INVALID_ARGUMENT, "etcdserver: user name is empty", () -> put("k", 300_000));
    assertEquals(List.of(), server.member.raft().store().alarms().all());
  }

  private long grantedLease() {
    return LeaseGrpc.newBlockingStub(server.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build())
        .getID();
  }

  @Test
  void campaignOverQuotaRaisesNoSpaceAlarm() {
    put("k", 160_000);
    CampaignRequest.Builder campaign =
        CampaignRequest.newBuilder()
            .setName(bytes("e"))
            .setLease(1)
            .setValue(ByteString.copyFrom(new byte[150_000]));
    assertRejected(
        Status.Code.UNKNOWN,
        NO_SPACE,
        () -> ElectionGrpc.newBlockingStub(server.channel).campaign(campaign.build()));
    assertEquals(
        List.of(AlarmType.NOSPACE),
        alarms(AlarmAction.GET, 0, AlarmType.NONE).stream().map(AlarmMember::getAlarm).toList());
  }

  @Test
  void corruptAlarmIsReportedAndRejectsWrites() {
    put("k", 1);
    assertEquals(List.of(), alarms(AlarmAction.ACTIVATE, 5, AlarmType.NONE));
    assertEquals(1, alarms(AlarmAction.ACTIVATE, 5, AlarmType.CORRUPT).size());
    assertEquals(List.of("memberID:5 alarm:CORRUPT"), status().getErrorsList());
    assertRejected(Status.Code.DATA_LOSS, "etcdserver: corrupt cluster", () -> put("k", 2));
    assertRejected(
        Status.Code.DATA_LOSS,
        "etcdserver: corrupt cluster",
        () ->
            LeaseGrpc.newBlockingStub(server.channel)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(Long.MAX_VALUE).build()));
    assertEquals(1, kv.range(RangeRequest.newBuilder().setKey(bytes("k")).build()).getCount());
  }

  @Test
  void moveLeaderAcceptsOnlyVoters() {
    long self = status().getHeader().getMemberId();
    assertEquals(
        MoveLeaderResponse.getDefaultInstance(),
        maintenance.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(self).build()));
    assertRejected(
        Status.Code.FAILED_PRECONDITION,
        "etcdserver: bad leader transferee",
        () -> maintenance.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(7).build()));
  }

  @Test
  void downgradeIsValidatedEnabledAndCanceled() {
    assertRejected(
        Status.Code.INVALID_ARGUMENT,
        "etcdserver: wrong downgrade target version format",
        () -> downgrade(DowngradeAction.VALIDATE, "three"));
    for (String target : List.of("3.7", "3.5.0", "4.6", "3.8", "0.0", "0.999")) {
      assertRejected(
          Status.Code.INVALID_ARGUMENT,
          "etcdserver: invalid downgrade target version",
          () -> downgrade(DowngradeAction.ENABLE, target));
    }
    for (DowngradeAction action : List.of(DowngradeAction.VALIDATE, DowngradeAction.ENABLE)) {
      assertRejected(
          Status.Code.FAILED_PRECONDITION,
          "tidemark: cannot downgrade to etcd 3.6, which cannot read Tidemark's data; give a Tidemark"
              + " release such as 0.7, or move to etcd by restoring a snapshot",
          () -> downgrade(action, "3.6"));
      assertRejected(
          Status.Code.FAILED_PRECONDITION,
          "tidemark: cannot downgrade to 0.6: the cluster is at feature level 3, which needs Tidemark"
              + " 0.7 or later; save a snapshot and restore it with Tidemark 0.6 instead",
          () -> downgrade(action, "0.6"));
    }
    assertEquals("3.7", downgrade(DowngradeAction.VALIDATE, "0.7").getVersion());
    assertEquals(false, status().getDowngradeInfo().getEnabled());
    assertEquals("3.7", downgrade(DowngradeAction.ENABLE, "0.7.9").getVersion());
    assertEquals(true, status().getDowngradeInfo().getEnabled());
    assertEquals("0.7.0", status().getDowngradeInfo().getTargetVersion());
    assertRejected(
        Status.Code.FAILED_PRECONDITION,
        "etcdserver: cluster has a downgrade job in progress",
        () -> downgrade(DowngradeAction.ENABLE, "0.7"));
    for (int attempt = 0; attempt < 2; attempt++) {
      assertEquals("3.7", downgrade(DowngradeAction.CANCEL, "").getVersion());
      assertEquals(false, status().getDowngradeInfo().getEnabled());
    }
  }

  private StatusResponse status() {
    return maintenance.status(StatusRequest.getDefaultInstance());
  }

  private DowngradeResponse downgrade(DowngradeAction action, String version) {
    return maintenance.downgrade(
        DowngradeRequest.newBuilder().setAction(action).setVersion(version).build());
  }

  private List<AlarmMember> alarms(AlarmAction action, long member, AlarmType type) {
    return maintenance
        .alarm(
            AlarmRequest.newBuilder().setAction(action).setMemberID(member).setAlarm(type).build())
        .getAlarmsList();
  }

  private PutResponse put(String key, int length) {
    return kv.put(
        PutRequest.newBuilder()
            .setKey(bytes(key))
            .setValue(ByteString.copyFrom(new byte[length]))
            .build());
  }

  private static RequestOp op(String key) {
    return RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes(key))).build();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static void assertRejected(Status.Code code, String text, Executable call) {
    StatusRuntimeException e = assertThrows(StatusRuntimeException.class, call);
    assertEquals(code, e.getStatus().getCode());
    assertEquals(text, e.getStatus().getDescription());
  }
}
