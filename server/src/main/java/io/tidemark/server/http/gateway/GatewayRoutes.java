package io.tidemark.server.http.gateway;

import io.grpc.MethodDescriptor;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import java.util.Map;

/** The gRPC method of each gateway path, without its prefix. */
final class GatewayRoutes {
  /** The routes of etcd's gateway, relative to {@code /v3/}. */
  static final Map<String, GatewayRoute> ETCD =
      Map.ofEntries(
          route("kv/range", KVGrpc.getRangeMethod()),
          route("kv/put", KVGrpc.getPutMethod()),
          route("kv/deleterange", KVGrpc.getDeleteRangeMethod()),
          route("kv/txn", KVGrpc.getTxnMethod()),
          route("kv/compaction", KVGrpc.getCompactMethod()),
          route("watch", WatchGrpc.getWatchMethod()),
          route("lease/grant", LeaseGrpc.getLeaseGrantMethod()),
          route("lease/keepalive", LeaseGrpc.getLeaseKeepAliveMethod()),
          route("lease/revoke", LeaseGrpc.getLeaseRevokeMethod()),
          route("lease/timetolive", LeaseGrpc.getLeaseTimeToLiveMethod()),
          route("lease/leases", LeaseGrpc.getLeaseLeasesMethod()),
          route("kv/lease/revoke", LeaseGrpc.getLeaseRevokeMethod()),
          route("kv/lease/timetolive", LeaseGrpc.getLeaseTimeToLiveMethod()),
          route("kv/lease/leases", LeaseGrpc.getLeaseLeasesMethod()),
          route("cluster/member/add", ClusterGrpc.getMemberAddMethod()),
          route("cluster/member/remove", ClusterGrpc.getMemberRemoveMethod()),
          route("cluster/member/update", ClusterGrpc.getMemberUpdateMethod()),
          route("cluster/member/list", ClusterGrpc.getMemberListMethod()),
          route("cluster/member/promote", ClusterGrpc.getMemberPromoteMethod()),
          route("maintenance/alarm", MaintenanceGrpc.getAlarmMethod()),
          route("maintenance/status", MaintenanceGrpc.getStatusMethod()),
          route("maintenance/defragment", MaintenanceGrpc.getDefragmentMethod()),
          route("maintenance/hash", MaintenanceGrpc.getHashMethod()),
          route("maintenance/hashkv", MaintenanceGrpc.getHashKVMethod()),
          route("maintenance/snapshot", MaintenanceGrpc.getSnapshotMethod()),
          route("maintenance/transfer-leadership", MaintenanceGrpc.getMoveLeaderMethod()),
          route("maintenance/downgrade", MaintenanceGrpc.getDowngradeMethod()),
          route("auth/enable", AuthGrpc.getAuthEnableMethod()),
          route("auth/disable", AuthGrpc.getAuthDisableMethod()),
          route("auth/status", AuthGrpc.getAuthStatusMethod()),
          route("auth/authenticate", AuthGrpc.getAuthenticateMethod()),
          route("auth/user/add", AuthGrpc.getUserAddMethod()),
          route("auth/user/get", AuthGrpc.getUserGetMethod()),
          route("auth/user/list", AuthGrpc.getUserListMethod()),
          route("auth/user/delete", AuthGrpc.getUserDeleteMethod()),
          route("auth/user/changepw", AuthGrpc.getUserChangePasswordMethod()),
          route("auth/user/grant", AuthGrpc.getUserGrantRoleMethod()),
          route("auth/user/revoke", AuthGrpc.getUserRevokeRoleMethod()),
          route("auth/role/add", AuthGrpc.getRoleAddMethod()),
          route("auth/role/get", AuthGrpc.getRoleGetMethod()),
          route("auth/role/list", AuthGrpc.getRoleListMethod()),
          route("auth/role/delete", AuthGrpc.getRoleDeleteMethod()),
          route("auth/role/grant", AuthGrpc.getRoleGrantPermissionMethod()),
          route("auth/role/revoke", AuthGrpc.getRoleRevokePermissionMethod()),
          route("lock/lock", LockGrpc.getLockMethod()),
          route("lock/unlock", LockGrpc.getUnlockMethod()),
          route("election/campaign", ElectionGrpc.getCampaignMethod()),
          route("election/proclaim", ElectionGrpc.getProclaimMethod()),
          route("election/leader", ElectionGrpc.getLeaderMethod()),
          route("election/observe", ElectionGrpc.getObserveMethod()),
          route("election/resign", ElectionGrpc.getResignMethod()));

  /** The console's additional routes, relative to {@code /console/api/}. */
  static final Map<String, GatewayRoute> CONSOLE =
      Map.ofEntries(
          route("members", ConsoleGrpc.getMembersMethod()),
          route("children", ConsoleGrpc.getChildrenMethod()),
          route("usage", ConsoleGrpc.getUsageMethod()),
          route("quota/set", ConsoleGrpc.getSetQuotaMethod()),
          route("quota/delete", ConsoleGrpc.getDeleteQuotaMethod()),
          route("quota/list", ConsoleGrpc.getListQuotasMethod()),
          route("standby/verify", ConsoleGrpc.getVerifyStandbyMethod()),
          route("standby/promote", ConsoleGrpc.getPromoteStandbyMethod()),
          route("standby/abort", ConsoleGrpc.getAbortPromotionMethod()),
          route("standby/stamps", ConsoleGrpc.getRevisionStampsMethod()),
          route("history", ConsoleGrpc.getHistoryMethod()),
          route("changes", ConsoleGrpc.getChangesMethod()),
          route("format", ConsoleGrpc.getFormatMethod()),
          route("revision-time", ConsoleGrpc.getRevisionTimeMethod()));

  private GatewayRoutes() {}

  private static Map.Entry<String, GatewayRoute> route(String path, MethodDescriptor<?, ?> method) {
    return Map.entry(path, GatewayRoute.of(method));
  }
}
