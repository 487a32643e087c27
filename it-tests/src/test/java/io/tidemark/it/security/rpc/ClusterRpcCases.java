package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.OK;
import static io.tidemark.it.security.rpc.RpcCases.bytes;
import static io.tidemark.it.security.rpc.RpcCases.statusText;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.DefragmentRequest;
import io.tidemark.api.etcdserverpb.DowngradeRequest;
import io.tidemark.api.etcdserverpb.HashKVRequest;
import io.tidemark.api.etcdserverpb.HashRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.MemberPromoteRequest;
import io.tidemark.api.etcdserverpb.MemberRemoveRequest;
import io.tidemark.api.etcdserverpb.MemberUpdateRequest;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.healthpb.HealthCheckRequest;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.api.tidemarkpb.AbortPromotionRequest;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.ChildrenRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.DeleteQuotaRequest;
import io.tidemark.api.tidemarkpb.FormatRequest;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.ListQuotasRequest;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.RevisionStampsRequest;
import io.tidemark.api.tidemarkpb.RevisionTimeRequest;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.api.tidemarkpb.UsageRequest;
import io.tidemark.api.tidemarkpb.VerifyStandbyRequest;
import io.tidemark.api.tidemarkpb.WatcherQuery;
import io.tidemark.it.security.rpc.RpcCases.RequiredAccess;
import io.tidemark.it.security.rpc.RpcCases.RpcCase;
import java.util.List;

/** The test cases for the Cluster, Maintenance, Health and Console services. */
final class ClusterRpcCases {
  private ClusterRpcCases() {}

  static List<RpcCase> all(String peerUrl) {
    AlarmRequest activate =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.NONE)
            .build();
    return List.of(
        new RpcCase(
            "MemberList",
            ClusterGrpc.getMemberListMethod(),
            MemberListRequest.getDefaultInstance(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "MemberList linearizable",
            ClusterGrpc.getMemberListMethod(),
            MemberListRequest.newBuilder().setLinearizable(true).build(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "MemberAdd",
            ClusterGrpc.getMemberAddMethod(),
            MemberAddRequest.newBuilder().addPeerURLs(peerUrl).setIsLearner(true).build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.PEER_URL_EXIST)),
        new RpcCase(
            "MemberRemove",
            ClusterGrpc.getMemberRemoveMethod(),
            MemberRemoveRequest.newBuilder().setID(7).build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.MEMBER_NOT_FOUND)),
        new RpcCase(
            "MemberUpdate",
            ClusterGrpc.getMemberUpdateMethod(),
            MemberUpdateRequest.newBuilder().setID(7).build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.MEMBER_NOT_FOUND)),
        new RpcCase(
            "MemberPromote",
            ClusterGrpc.getMemberPromoteMethod(),
            MemberPromoteRequest.newBuilder().setID(7).build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.MEMBER_NOT_FOUND)),
        new RpcCase(
            "Downgrade",
            MaintenanceGrpc.getDowngradeMethod(),
            DowngradeRequest.newBuilder().setVersion("x").build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT)),
        new RpcCase(
            "Check",
            HealthGrpc.getCheckMethod(),
            HealthCheckRequest.getDefaultInstance(),
            RequiredAccess.NOTHING,
            OK),
        new RpcCase(
            "Health Watch",
            HealthGrpc.getWatchMethod(),
            HealthCheckRequest.getDefaultInstance(),
            RequiredAccess.NOTHING,
            OK),
        new RpcCase(
            "Status",
            MaintenanceGrpc.getStatusMethod(),
            StatusRequest.getDefaultInstance(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "Alarm get",
            MaintenanceGrpc.getAlarmMethod(),
            AlarmRequest.getDefaultInstance(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "Alarm set", MaintenanceGrpc.getAlarmMethod(), activate, RequiredAccess.ROOT, OK),
        new RpcCase(
            "Hash",
            MaintenanceGrpc.getHashMethod(),
            HashRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            OK),
        new RpcCase(
            "Defragment",
            MaintenanceGrpc.getDefragmentMethod(),
            DefragmentRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            OK),
        new RpcCase(
            "Snapshot",
            MaintenanceGrpc.getSnapshotMethod(),
            SnapshotRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            OK),
        new RpcCase(
            "MoveLeader",
            MaintenanceGrpc.getMoveLeaderMethod(),
            MoveLeaderRequest.newBuilder().setTargetID(7).build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.BAD_LEADER_TRANSFEREE)),
        new RpcCase(
            "HashKV",
            MaintenanceGrpc.getHashKVMethod(),
            HashKVRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            OK));
  }

  static List<RpcCase> console() {
    return List.of(
        new RpcCase(
            "Members",
            ConsoleGrpc.getMembersMethod(),
            MembersRequest.getDefaultInstance(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "Members with watchers",
            ConsoleGrpc.getMembersMethod(),
            MembersRequest.newBuilder()
                .setWatchers(WatcherQuery.newBuilder().setKey(bytes("k")))
                .build(),
            RequiredAccess.ROOT,
            OK),
        new RpcCase(
            "Children",
            ConsoleGrpc.getChildrenMethod(),
            ChildrenRequest.newBuilder().setPrefix(bytes("k")).setSeparator(bytes("/")).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "Usage",
            ConsoleGrpc.getUsageMethod(),
            UsageRequest.newBuilder().setPrefix(bytes("k")).setSeparator(bytes("/")).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "Usage of a prefix that no role covers",
            ConsoleGrpc.getUsageMethod(),
            UsageRequest.newBuilder().setPrefix(bytes("n")).setSeparator(bytes("/")).build(),
            RequiredAccess.ROOT,
            OK),
        new RpcCase(
            "SetQuota",
            ConsoleGrpc.getSetQuotaMethod(),
            SetQuotaRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            statusText(EtcdError.INVALID_QUOTA)),
        new RpcCase(
            "DeleteQuota",
            ConsoleGrpc.getDeleteQuotaMethod(),
            DeleteQuotaRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            statusText(EtcdError.QUOTA_NOT_FOUND)),
        new RpcCase(
            "ListQuotas",
            ConsoleGrpc.getListQuotasMethod(),
            ListQuotasRequest.newBuilder().setPrefix(bytes("k")).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "VerifyStandby",
            ConsoleGrpc.getVerifyStandbyMethod(),
            VerifyStandbyRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            statusText(EtcdError.NOT_STANDBY)),
        new RpcCase(
            "PromoteStandby",
            ConsoleGrpc.getPromoteStandbyMethod(),
            PromoteStandbyRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            statusText(EtcdError.NOT_STANDBY)),
        new RpcCase(
            "AbortPromotion",
            ConsoleGrpc.getAbortPromotionMethod(),
            AbortPromotionRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            statusText(EtcdError.NOT_STANDBY)),
        new RpcCase(
            "RevisionStamps",
            ConsoleGrpc.getRevisionStampsMethod(),
            RevisionStampsRequest.newBuilder().setFirst(1).setLast(100).build(),
            RequiredAccess.ROOT,
            OK),
        new RpcCase(
            "History",
            ConsoleGrpc.getHistoryMethod(),
            HistoryRequest.newBuilder().setKey(bytes("k")).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "Changes",
            ConsoleGrpc.getChangesMethod(),
            ChangesRequest.newBuilder().setKey(bytes("k")).setSinceMillis(1).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "Format",
            ConsoleGrpc.getFormatMethod(),
            FormatRequest.newBuilder().setKey(bytes("k")).setRevision(2).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "RevisionTime",
            ConsoleGrpc.getRevisionTimeMethod(),
            RevisionTimeRequest.newBuilder().setTimeMillis(1).build(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "Children of a prefix that no role covers",
            ConsoleGrpc.getChildrenMethod(),
            ChildrenRequest.newBuilder().setPrefix(bytes("n")).setSeparator(bytes("/")).build(),
            RequiredAccess.ROOT,
            OK));
  }
}
