package io.tidemark.raftcore.peer;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.grpc.MethodDescriptor;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.ForwardRequest;
import io.tidemark.api.peerpb.ForwardResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.api.peerpb.PeerStatusRequest;
import io.tidemark.api.peerpb.ReadIndexRequest;
import io.tidemark.api.peerpb.ReadIndexResponse;
import io.tidemark.api.peerpb.ReverseRequest;
import io.tidemark.api.peerpb.ReverseResponse;
import io.tidemark.api.peerpb.ValidateMemberChangeRequest;
import io.tidemark.api.peerpb.ValidateMemberChangeResponse;
import io.tidemark.api.tidemarkpb.MemberStatus;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * The methods of {@code peer.proto} for one Raft group. The generated gRPC stubs cannot be used,
 * because the service names contain the group.
 */
final class PeerRpcMethods {
  static final String FORWARD = "Forward";
  static final String READ_INDEX = "ReadIndex";

  static final String DISCOVERY_SERVICE = "tidemark.peer.v1.Discovery";
  static final MethodDescriptor<DescribeClusterRequest, DescribeClusterResponse> DESCRIBE_CLUSTER =
      unary(
          DISCOVERY_SERVICE,
          "DescribeCluster",
          DescribeClusterRequest.parser(),
          DescribeClusterResponse.parser());

  static final MethodDescriptor<JoinRequest, JoinResponse> JOIN =
      unary(DISCOVERY_SERVICE, "Join", JoinRequest.parser(), JoinResponse.parser());

  final String service;
  final String reverseService;
  final MethodDescriptor<ForwardRequest, ForwardResponse> forward;
  final MethodDescriptor<ReadIndexRequest, ReadIndexResponse> readIndex;
  final MethodDescriptor<LeaseRenewRequest, LeaseRenewResponse> leaseRenew;
  final MethodDescriptor<ValidateMemberChangeRequest, ValidateMemberChangeResponse>
      validateMemberChange;
  final MethodDescriptor<PeerHashKvRequest, PeerHashKvResponse> hashKv;
  final MethodDescriptor<PeerStatusRequest, MemberStatus> status;

  PeerRpcMethods(UUID group) {
    service = "tidemark.peer.v1.Peer." + group;
    reverseService = "tidemark.peer.v1.ReversePeer." + group;
    forward = unary(service, FORWARD, ForwardRequest.parser(), ForwardResponse.parser());
    readIndex = unary(service, READ_INDEX, ReadIndexRequest.parser(), ReadIndexResponse.parser());
    leaseRenew =
        unary(service, "LeaseRenew", LeaseRenewRequest.parser(), LeaseRenewResponse.parser());
    validateMemberChange =
        unary(
            service,
            "ValidateMemberChange",
            ValidateMemberChangeRequest.parser(),
            ValidateMemberChangeResponse.parser());
    hashKv = unary(service, "HashKv", PeerHashKvRequest.parser(), PeerHashKvResponse.parser());
    status = unary(service, "Status", PeerStatusRequest.parser(), MemberStatus.parser());
  }

  /**
   * Returns the methods that followers call on the leader, either as unary RPCs or over a stream
   * that the leader opened.
   */
  List<MethodDescriptor<?, ?>> leaderMethods() {
    return List.of(forward, readIndex, leaseRenew, validateMemberChange);
  }

  /**
   * Returns the streaming form of one of the {@link #leaderMethods}, with the roles reversed: the
   * gRPC server sends the requests and the client responds.
   */
  MethodDescriptor<ReverseResponse, ReverseRequest> reverse(MethodDescriptor<?, ?> method) {
    String name = Objects.requireNonNull(method.getBareMethodName());
    return unary(reverseService, name, ReverseResponse.parser(), ReverseRequest.parser())
        .toBuilder()
        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
        .build();
  }

  private static <Q extends Message, R extends Message> MethodDescriptor<Q, R> unary(
      String service, String method, Parser<Q> request, Parser<R> response) {
    return MethodDescriptor.newBuilder(
            new ProtoMarshaller<>(request), new ProtoMarshaller<>(response))
        .setType(MethodDescriptor.MethodType.UNARY)
        .setFullMethodName(MethodDescriptor.generateFullMethodName(service, method))
        .build();
  }
}
