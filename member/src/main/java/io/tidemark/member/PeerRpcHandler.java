package io.tidemark.member;

import io.tidemark.api.peerpb.ChangeMembersRequest;
import io.tidemark.api.peerpb.ChangeMembersResponse;
import io.tidemark.member.lease.Lessor;
import io.tidemark.member.maintenance.BackgroundTasks;
import io.tidemark.member.membership.MemberChangeHandler;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.raftcore.peer.PeerHandler;
import io.tidemark.raftcore.peer.PeerServices;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Serves peer RPCs by delegating each to the responsible component. Called on gRPC threads. */
record PeerRpcHandler(
    Lessor lessor,
    MembershipManager membership,
    MemberChangeHandler memberChanges,
    BackgroundTasks backgroundTasks,
    StatusReporter statusReporter,
    DescribeClusterHandler describer) {

  /** Pairs each method with its handler. */
  PeerServices services(MemberRpc rpc) {
    return new PeerServices(
        List.of(
            new PeerHandler<>(rpc.leaseRenew, lessor::renew),
            new PeerHandler<>(rpc.changeMembers, this::changeMembers)),
        List.of(
            new PeerHandler<>(rpc.hashKv, backgroundTasks::hashKv),
            new PeerHandler<>(rpc.status, statusReporter::localStats)),
        List.of(DiscoveryRpc.service(describer::describe, backgroundTasks::join)),
        membership::hasRemoved);
  }

  private CompletableFuture<ChangeMembersResponse> changeMembers(ChangeMembersRequest request) {
    return memberChanges
        .onRequest(request)
        .exceptionally(failure -> ChangeMembersResponse.newBuilder().setUnknown(true).build());
  }
}
