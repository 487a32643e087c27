package io.tidemark.raftcore.peer;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.tidemark.api.peerpb.ForwardRequest;
import io.tidemark.api.peerpb.ForwardResponse;
import io.tidemark.api.peerpb.ReadIndexRequest;
import io.tidemark.api.peerpb.ReadIndexResponse;
import io.tidemark.api.peerpb.ReverseRequest;
import io.tidemark.api.peerpb.ReverseResponse;
import java.util.Objects;
import java.util.UUID;

/**
 * The methods of {@code peer.proto} for one Raft group. The generated gRPC stubs cannot be used,
 * because the service names contain the group.
 */
public final class PeerRpcMethods {
  private static final String FORWARD = "Forward";
  private static final String READ_INDEX = "ReadIndex";

  public final String service;
  public final MethodDescriptor<ForwardRequest, ForwardResponse> forward;
  public final MethodDescriptor<ReadIndexRequest, ReadIndexResponse> readIndex;
  public final MethodDescriptor<Empty, Empty> ping;
  final String reverseService;

  public PeerRpcMethods(UUID group) {
    service = "tidemark.peer.v1.Peer." + group;
    reverseService = "tidemark.peer.v1.ReversePeer." + group;
    forward =
        unary(FORWARD, ForwardRequest.getDefaultInstance(), ForwardResponse.getDefaultInstance());
    readIndex =
        unary(
            READ_INDEX,
            ReadIndexRequest.getDefaultInstance(),
            ReadIndexResponse.getDefaultInstance());
    ping = unary("Ping", Empty.getDefaultInstance(), Empty.getDefaultInstance());
  }

  /** Returns whether writes or reads wait for a method. Its handler never blocks. */
  public static boolean isOnCriticalPath(MethodDescriptor<?, ?> method) {
    return FORWARD.equals(method.getBareMethodName())
        || READ_INDEX.equals(method.getBareMethodName());
  }

  /**
   * Returns the streaming form of a method that followers call on the leader, with the roles
   * reversed: the gRPC server sends the requests and the client responds.
   */
  public MethodDescriptor<ReverseResponse, ReverseRequest> reverse(MethodDescriptor<?, ?> method) {
    String name = Objects.requireNonNull(method.getBareMethodName());
    return unary(
            reverseService,
            name,
            ReverseResponse.getDefaultInstance(),
            ReverseRequest.getDefaultInstance())
        .toBuilder()
        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
        .build();
  }

  /** Returns a method of this group's {@code Peer} service. */
  public <Q extends Message, R extends Message> MethodDescriptor<Q, R> unary(
      String method, Q request, R response) {
    return unary(service, method, request, response);
  }

  /** Returns a method of any service on the peer port. */
  public static <Q extends Message, R extends Message> MethodDescriptor<Q, R> unary(
      String service, String method, Q request, R response) {
    return MethodDescriptor.newBuilder(
            new ProtoMarshaller<>(request), new ProtoMarshaller<>(response))
        .setType(MethodDescriptor.MethodType.UNARY)
        .setFullMethodName(MethodDescriptor.generateFullMethodName(service, method))
        .build();
  }
}
