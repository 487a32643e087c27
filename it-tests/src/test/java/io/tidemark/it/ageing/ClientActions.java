package io.tidemark.it.ageing;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.common.net.InetAddresses;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.SettableFuture;
import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.DeleteQuotaRequest;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.it.security.rpc.RpcExerciser;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** The bodies of the {@link Action}s of applications. Each may run on several threads. */
@SuppressWarnings("CheckReturnValue") // a blocking stub throws if its call fails
final class ClientActions {
  private ClientActions() {}

  private static String key(long number) {
    return "k/%012d".formatted(number);
  }

  static void compact(AgeingCluster cluster, long number) {
    cluster.compact();
  }

  static void createAndDeleteKey(AgeingCluster cluster, long number) {
    MemberClient client = cluster.client(number);
    PutRequest put = PutRequest.newBuilder().setKey(copyFromUtf8(key(number))).build();
    if (number % 3 == 0) {
      RequestOp.Builder operation = RequestOp.newBuilder().setRequestPut(put);
      client.txn(TxnRequest.newBuilder().addSuccess(operation).build()).orThrow();
    } else {
      client.put(put).orThrow();
    }
    client.delete(key(number)).orThrow();
  }

  static void grantAndRevokeLease(AgeingCluster cluster, long number) {
    MemberClient client = cluster.client(number);
    revoke(client, register(client, number, 600));
  }

  static void abandonLease(AgeingCluster cluster, long number) {
    register(cluster.client(number), number, 1);
  }

  /** Grants a lease, attaches a new key to every third one, and returns its ID. */
  private static long register(MemberClient client, long number, long ttlSeconds) {
    long lease =
        client
            .lease()
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build())
            .getID();
    if (number % 3 == 0) {
      client
          .put(PutRequest.newBuilder().setKey(copyFromUtf8(key(number))).setLease(lease).build())
          .orThrow();
    }
    return lease;
  }

  private static void revoke(MemberClient client, long lease) {
    client.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  /** Receives an event and a keep-alive response, each on a new stream, which it then cancels. */
  static void useStreams(AgeingCluster cluster, long number) {
    MemberClient client = cluster.client(number);
    try (WatchProbe watch = client.watch().create(key(number), "", 0)) {
      long watchId = watch.awaitCreated(0).getWatchId();
      createAndDeleteKey(cluster, number);
      watch.awaitEvents(watchId, 2);
    }
    SettableFuture<LeaseKeepAliveResponse> renewed = SettableFuture.create();
    StreamObserver<LeaseKeepAliveRequest> keepAlives =
        LeaseGrpc.newStub(client.interceptedChannel())
            .leaseKeepAlive(
                new StreamObserver<>() {
                  @Override
                  public void onNext(LeaseKeepAliveResponse response) {
                    renewed.set(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    renewed.setException(failure);
                  }

                  @Override
                  public void onCompleted() {
                    renewed.cancel(false);
                  }
                });
    keepAlives.onNext(LeaseKeepAliveRequest.newBuilder().setID(RpcExerciser.LEASE_ID).build());
    Futures.getUnchecked(renewed);
    keepAlives.onError(new InterruptedException());
  }

  /** Adds a user with a role, who logs in and writes, and deletes both. */
  static void addAndDeleteUser(AgeingCluster cluster, long number) {
    String name = "visitor" + number;
    var key = copyFromUtf8(key(number));
    Permission permission =
        Permission.newBuilder().setPermType(Permission.Type.READWRITE).setKey(key).build();
    AuthGrpc.AuthBlockingStub auth = cluster.root(0).auth();
    auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("old").build());
    auth.userChangePassword(
        AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword("new").build());
    auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(permission).build());
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());

    var console = ConsoleGrpc.newBlockingStub(cluster.root(0).interceptedChannel());
    console.setQuota(SetQuotaRequest.newBuilder().setPrefix(key).setMaxKeys(10).build());
    cluster.client(number).login(name, "new").delete(key(number)).orThrow();
    console.deleteQuota(DeleteQuotaRequest.newBuilder().setPrefix(key).build());

    auth.userRevokeRole(AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole(name).build());
    auth.roleRevokePermission(
        AuthRoleRevokePermissionRequest.newBuilder().setRole(name).setKey(key).build());
    auth.roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name).build());
    auth.userDelete(AuthUserDeleteRequest.newBuilder().setName(name).build());
  }

  static void callEveryRpc(AgeingCluster cluster, long number) {
    MemberClient root = cluster.root((int) (number % 2));
    String peerUrl = cluster.processes.member(0).spec().peerUrl().toString();
    RpcExerciser.callAll(root.channel(), peerUrl, cluster.rootToken(), cluster.userToken());
    root.lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList().stream()
        .filter(lease -> lease.getID() != RpcExerciser.LEASE_ID)
        .forEach(lease -> revoke(root, lease.getID()));
  }

  static void saveSnapshot(AgeingCluster cluster, long number) {
    createAndDeleteKey(cluster, number);
    MaintenanceGrpc.newBlockingStub(cluster.root((int) (number % 2)).interceptedChannel())
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(chunk -> {});
  }

  static void connectFromNewAddress(AgeingCluster cluster, long number) {
    int host = (127 << 24) + 2 + (int) (number % (1 << 23));
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(cluster.processes.endpoint((int) (number % 2)))
            .usePlaintext()
            .localSocketPicker(
                new NettyChannelBuilder.LocalSocketPicker() {
                  @Override
                  public SocketAddress createSocketAddress(
                      SocketAddress remote, Attributes unused) {
                    return new InetSocketAddress(InetAddresses.fromInteger(host), 0);
                  }
                })
            .build();
    try {
      KVGrpc.newBlockingStub(channel)
          .put(PutRequest.newBuilder().setKey(copyFromUtf8("k")).build());
    } finally {
      channel.shutdownNow();
    }
  }
}
