package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.bytes;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import io.grpc.MethodDescriptor;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCancelRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchProgressRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.it.security.rpc.RpcCases.RequiredAccess;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A valid request that the fuzzer mutates.
 *
 * @param path the JSON gateway path, or null if the method has none
 */
record FuzzSeed(
    MethodDescriptor<?, ?> method,
    RequiredAccess requiredAccess,
    ByteString message,
    ByteString json,
    @Nullable String path) {
  /** The methods that may block until the client cancels them. */
  private static final Set<String> BLOCKING_METHODS =
      Set.of(
          "etcdserverpb.Watch/Watch",
          "etcdserverpb.Lease/LeaseKeepAlive",
          "v3lockpb.Lock/Lock",
          "v3electionpb.Election/Campaign",
          "v3electionpb.Election/Observe",
          "grpc.health.v1.Health/Watch");

  private static final String GATEWAY_PATHS =
      """
      KV/Range /v3/kv/range
      KV/Put /v3/kv/put
      KV/DeleteRange /v3/kv/deleterange
      KV/Txn /v3/kv/txn
      KV/Compact /v3/kv/compaction
      Watch/Watch /v3/watch
      Lease/LeaseGrant /v3/lease/grant
      Lease/LeaseKeepAlive /v3/lease/keepalive
      Lease/LeaseRevoke /v3/lease/revoke
      Lease/LeaseTimeToLive /v3/lease/timetolive
      Lease/LeaseLeases /v3/lease/leases
      Cluster/MemberAdd /v3/cluster/member/add
      Cluster/MemberRemove /v3/cluster/member/remove
      Cluster/MemberUpdate /v3/cluster/member/update
      Cluster/MemberList /v3/cluster/member/list
      Cluster/MemberPromote /v3/cluster/member/promote
      Maintenance/Alarm /v3/maintenance/alarm
      Maintenance/Status /v3/maintenance/status
      Maintenance/Defragment /v3/maintenance/defragment
      Maintenance/Hash /v3/maintenance/hash
      Maintenance/HashKV /v3/maintenance/hashkv
      Maintenance/Snapshot /v3/maintenance/snapshot
      Maintenance/MoveLeader /v3/maintenance/transfer-leadership
      Maintenance/Downgrade /v3/maintenance/downgrade
      Auth/AuthEnable /v3/auth/enable
      Auth/AuthDisable /v3/auth/disable
      Auth/AuthStatus /v3/auth/status
      Auth/Authenticate /v3/auth/authenticate
      Auth/UserAdd /v3/auth/user/add
      Auth/UserGet /v3/auth/user/get
      Auth/UserList /v3/auth/user/list
      Auth/UserDelete /v3/auth/user/delete
      Auth/UserChangePassword /v3/auth/user/changepw
      Auth/UserGrantRole /v3/auth/user/grant
      Auth/UserRevokeRole /v3/auth/user/revoke
      Auth/RoleAdd /v3/auth/role/add
      Auth/RoleGet /v3/auth/role/get
      Auth/RoleList /v3/auth/role/list
      Auth/RoleDelete /v3/auth/role/delete
      Auth/RoleGrantPermission /v3/auth/role/grant
      Auth/RoleRevokePermission /v3/auth/role/revoke
      Lock/Lock /v3/lock/lock
      Lock/Unlock /v3/lock/unlock
      Election/Campaign /v3/election/campaign
      Election/Proclaim /v3/election/proclaim
      Election/Leader /v3/election/leader
      Election/Observe /v3/election/observe
      Election/Resign /v3/election/resign
      Console/Members /console/api/members
      Console/Children /console/api/children
      Console/History /console/api/history
      Console/Changes /console/api/changes
      Console/Format /console/api/format
      Console/RevisionTime /console/api/revision-time
      Console/Usage /console/api/usage
      Console/SetQuota /console/api/quota/set
      Console/DeleteQuota /console/api/quota/delete
      Console/ListQuotas /console/api/quota/list
      Console/VerifyStandby /console/api/standby/verify
      Console/PromoteStandby /console/api/standby/promote
      Console/AbortPromotion /console/api/standby/abort
      Console/RevisionStamps /console/api/standby/stamps
      """;

  String name() {
    return method.getFullMethodName();
  }

  boolean mayBlock() {
    return BLOCKING_METHODS.contains(name());
  }

  /**
   * Returns a seed for each case of the permission matrix, and some requests with more fields set.
   */
  static List<FuzzSeed> all() {
    Map<String, String> paths = new HashMap<>();
    GATEWAY_PATHS
        .lines()
        .map(line -> line.split(" ", 2))
        .forEach(columns -> paths.put(columns[0], columns[1]));
    List<FuzzSeed> calls = new ArrayList<>();
    RpcCases.all("http://127.0.0.1:1")
        .forEach(row -> calls.add(of(row.method(), row.requiredAccess(), row.request(), paths)));
    List.of(PermissionMatrix.ENABLE, PermissionMatrix.DISABLE, PermissionMatrix.LOGIN)
        .forEach(row -> calls.add(of(row.method(), row.requiredAccess(), row.request(), paths)));
    complexRequests()
        .forEach(seedRequest ->
            calls.add(of(seedRequest.method(), RequiredAccess.KEYS, seedRequest.request(), paths)));
    return calls;
  }

  private static FuzzSeed of(
      MethodDescriptor<?, ?> method,
      RequiredAccess requiredAccess,
      MessageLite request,
      Map<String, String> paths) {
    String full = method.getFullMethodName();
    try {
      String json =
          JsonFormat.printer()
              .preservingProtoFieldNames()
              .omittingInsignificantWhitespace()
              .print((MessageOrBuilder) request);
      return new FuzzSeed(
          method,
          requiredAccess,
          request.toByteString(),
          ByteString.copyFromUtf8(json),
          paths.get(full.substring(full.lastIndexOf('.') + 1)));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  private static List<SeedRequest> complexRequests() {
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(bytes("k"))
            .setRangeEnd(bytes("m"))
            .setLimit(3)
            .setRevision(5)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setSortTarget(RangeRequest.SortTarget.VALUE)
            .setMinModRevision(2)
            .setMaxCreateRevision(9)
            .build();
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(bytes("kput"))
            .setValue(bytes("a value"))
            .setLease(RpcCases.LEASE_ID)
            .build();
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setResult(Compare.CompareResult.GREATER)
                    .setTarget(Compare.CompareTarget.MOD)
                    .setKey(bytes("k"))
                    .setRangeEnd(bytes("l"))
                    .setModRevision(3))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
            .addFailure(RequestOp.newBuilder().setRequestRange(range))
            .build();
    Permission permission =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(bytes("a"))
            .setRangeEnd(bytes("z"))
            .build();
    return List.of(
        new SeedRequest(KVGrpc.getRangeMethod(), range),
        new SeedRequest(KVGrpc.getRangeStreamMethod(), range),
        new SeedRequest(KVGrpc.getPutMethod(), put),
        new SeedRequest(KVGrpc.getTxnMethod(), txn),
        new SeedRequest(
            KVGrpc.getTxnMethod(),
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(txn))
                .addSuccess(
                    RequestOp.newBuilder().setRequestPut(put.toBuilder().setKey(bytes("ktwo"))))
                .build()),
        new SeedRequest(
            AuthGrpc.getRoleGrantPermissionMethod(),
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("required-keys")
                .setPerm(permission)
                .build()),
        new SeedRequest(
            LeaseGrpc.getLeaseKeepAliveMethod(),
            LeaseKeepAliveRequest.newBuilder().setID(RpcCases.LEASE_ID).build()),
        watch(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(bytes("k"))
                        .setRangeEnd(bytes("l"))
                        .setStartRevision(3)
                        .setPrevKv(true)
                        .setWatchId(4))),
        watch(
            WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(4))),
        watch(
            WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())));
  }

  private static SeedRequest watch(WatchRequest.Builder request) {
    return new SeedRequest(WatchGrpc.getWatchMethod(), request.build());
  }

  private record SeedRequest(MethodDescriptor<?, ?> method, Message request) {}
}
