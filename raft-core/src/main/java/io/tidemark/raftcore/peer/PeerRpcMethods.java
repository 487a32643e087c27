package io.tidemark.raftcore.peer;

import java.util.List;
import java.util.UUID;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/**
 * Defines the peer RPCs, whose messages are raw bytes.
 *
 * <p>The service name contains the protocol version and the Raft group, so an unrelated server at a
 * peer address responds with UNIMPLEMENTED and has no side effects.
 *
 * <ul>
 *   <li>{@code Forward}: the request is an encoded entry; the response is one byte, see {@link
 *       SubmitResult#code}.
 *   <li>{@code ReadIndex}: the request is empty; the response is the index (8 bytes), or empty if
 *       the peer is not the leader.
 *   <li>{@code KeepAlive}: the request holds lease IDs (8 bytes each); the response, sent once the
 *       renewals are committed, holds the granted TTLs (8 bytes each, 0 for an unknown lease). An
 *       empty response means that the attempt failed and may be retried.
 *   <li>{@code Permit}: the request is an entry with one membership change, which is validated but
 *       not appended; the response is one byte, 0 or the ID of the error, or empty if the peer is
 *       not the leader.
 *   <li>{@code Digest}: see {@link PeerHashKvRequest} and {@link PeerHashKvResponse}.
 *   <li>{@code Figures}: the request is empty; the response is a {@code tidemarkpb.MemberFigures}.
 * </ul>
 *
 * <p>The first four are sent to the leader. They also exist as reverse streams (see {@link
 * ReverseStreamRegistry}), under the same method names in a separate service.
 */
final class PeerRpcMethods {
  static final String FORWARD = "Forward";
  static final String READ_INDEX = "ReadIndex";
  static final String KEEP_ALIVE = "KeepAlive";
  static final String VALIDATE_MEMBER_CHANGE = "Permit";
  static final List<String> LEADER_METHODS =
      List.of(FORWARD, READ_INDEX, KEEP_ALIVE, VALIDATE_MEMBER_CHANGE);

  private final String service;
  private final MethodDescriptor<byte[], byte[]> hashKv;
  private final MethodDescriptor<byte[], byte[]> memberStats;

  PeerRpcMethods(UUID group) {
    this.service = "tidemark.peer.v1." + group;
    this.hashKv = unary("Digest");
    this.memberStats = unary("Figures");
  }

  String service() {
    return service;
  }

  String reverseService() {
    return service + ".reverse";
  }

  MethodDescriptor<byte[], byte[]> reverse(String method) {
    return ByteArrayMethodDescriptors.stream(reverseService(), method);
  }

  MethodDescriptor<byte[], byte[]> hashKv() {
    return hashKv;
  }

  MethodDescriptor<byte[], byte[]> memberStats() {
    return memberStats;
  }

  MethodDescriptor<byte[], byte[]> unary(String method) {
    return ByteArrayMethodDescriptors.unary(service, method);
  }
}
