package io.tidemark.member.peer;

import io.grpc.MethodDescriptor;
import io.tidemark.api.peerpb.ChangeMembersRequest;
import io.tidemark.api.peerpb.ChangeMembersResponse;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.api.peerpb.PeerStatusRequest;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.PeerRpcMethods;
import java.util.concurrent.CompletableFuture;

/**
 * The methods that a member adds to the {@code Peer} service, and their client. Thread-safe. No
 * method blocks, and a returned future fails if the RPC fails.
 */
public final class MemberRpc {
  public final MethodDescriptor<LeaseRenewRequest, LeaseRenewResponse> leaseRenew;
  public final MethodDescriptor<ChangeMembersRequest, ChangeMembersResponse> changeMembers;
  public final MethodDescriptor<PeerHashKvRequest, PeerHashKvResponse> hashKv;
  public final MethodDescriptor<PeerStatusRequest, MemberStatus> status;
  private final PeerClient peers;

  public MemberRpc(PeerClient peers) {
    PeerRpcMethods methods = peers.methods();
    this.peers = peers;
    this.leaseRenew =
        methods.unary(
            "LeaseRenew",
            LeaseRenewRequest.getDefaultInstance(),
            LeaseRenewResponse.getDefaultInstance());
    this.changeMembers =
        methods.unary(
            "ChangeMembers",
            ChangeMembersRequest.getDefaultInstance(),
            ChangeMembersResponse.getDefaultInstance());
    this.hashKv =
        methods.unary(
            "HashKv",
            PeerHashKvRequest.getDefaultInstance(),
            PeerHashKvResponse.getDefaultInstance());
    this.status =
        methods.unary(
            "Status", PeerStatusRequest.getDefaultInstance(), MemberStatus.getDefaultInstance());
  }

  /** Sends leases to the leader. */
  public CompletableFuture<LeaseRenewResponse> renewLeases(
      String peerId, LeaseRenewRequest request, long timeoutNanos) {
    return peers.callLeader(peerId, leaseRenew, request, timeoutNanos);
  }

  /** Sends a membership change to the leader. */
  public CompletableFuture<ChangeMembersResponse> changeMembers(
      String peerId, ChangeMembersRequest request, long timeoutNanos) {
    return peers.callLeader(peerId, changeMembers, request, timeoutNanos);
  }

  /** Requests a peer's KV hash. */
  public CompletableFuture<PeerHashKvResponse> hashKv(
      String peerId, PeerHashKvRequest request, long timeoutNanos) {
    return peers.call(peerId, hashKv, request, timeoutNanos);
  }

  /** Requests a peer's status and statistics. */
  public CompletableFuture<MemberStatus> memberStats(
      String peerId, PeerStatusRequest request, long timeoutNanos) {
    return peers.call(peerId, status, request, timeoutNanos);
  }

  /** Requests a peer's view of the cluster. */
  public CompletableFuture<DescribeClusterResponse> describe(
      String peerId, DescribeClusterRequest request, long timeoutNanos) {
    return peers.call(peerId, DiscoveryRpc.DESCRIBE_CLUSTER, request, timeoutNanos);
  }
}
