package io.tidemark.member.peer;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.PeerHandler;
import io.tidemark.raftcore.peer.PeerRpcMethods;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The {@code Discovery} service, which any client may call, whether or not it is a member. */
public final class DiscoveryRpc {
  private static final String SERVICE = "tidemark.peer.v1.Discovery";

  static final MethodDescriptor<DescribeClusterRequest, DescribeClusterResponse> DESCRIBE_CLUSTER =
      PeerRpcMethods.unary(
          SERVICE,
          "DescribeCluster",
          DescribeClusterRequest.getDefaultInstance(),
          DescribeClusterResponse.getDefaultInstance());
  static final MethodDescriptor<JoinRequest, JoinResponse> JOIN =
      PeerRpcMethods.unary(
          SERVICE, "Join", JoinRequest.getDefaultInstance(), JoinResponse.getDefaultInstance());

  private DiscoveryRpc() {}

  public static ServerServiceDefinition service(
      Function<DescribeClusterRequest, CompletableFuture<DescribeClusterResponse>> describe,
      Function<JoinRequest, CompletableFuture<JoinResponse>> join) {
    return ServerServiceDefinition.builder(SERVICE)
        .addMethod(new PeerHandler<>(DESCRIBE_CLUSTER, describe).unary())
        .addMethod(new PeerHandler<>(JOIN, join).unary())
        .build();
  }

  /** Requests the view of the cluster from a peer whose ID is not known yet. */
  public static CompletableFuture<DescribeClusterResponse> describe(
      Channel channel, DescribeClusterRequest request, long timeoutNanos) {
    return PeerClient.call(channel, DESCRIBE_CLUSTER, request, timeoutNanos);
  }

  /** Asks who listens at the other end of a new channel, and then shuts the channel down. */
  public static CompletableFuture<DescribeClusterResponse> identify(
      ManagedChannel channel, long timeoutNanos) {
    return describe(channel, DescribeClusterRequest.getDefaultInstance(), timeoutNanos)
        .whenComplete((response, failure) -> channel.shutdownNow());
  }

  /** Asks a peer to add this member to its cluster. */
  public static CompletableFuture<JoinResponse> join(
      Channel channel, JoinRequest request, long timeoutNanos) {
    return PeerClient.call(channel, JOIN, request, timeoutNanos);
  }
}
