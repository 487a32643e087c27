package io.tidemark.raftcore.peer;

import java.util.List;
import java.util.UUID;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/**
 * The calls between members, as raw bytes.
 *
 * <p>The service's name holds the version and the group, so that a stranger who happens to listen
 * on a peer address answers "unimplemented" and has done nothing.
 *
 * <ul>
 *   <li>{@code Forward}: an encoded entry; answered by one byte, see {@link SubmitResult#code}.
 *   <li>{@code ReadIndex}: nothing; answered by eight bytes, the index, or by nothing when the
 *       asked member doesn't lead.
 *   <li>{@code KeepAlive}: lease ids, eight bytes each; answered by the granted TTL of each, eight
 *       bytes, 0 for no lease, once the renewals are committed; or by nothing when the asked member
 *       couldn't, and then it may be asked again.
 *   <li>{@code Permit}: an entry with one change of the members, which isn't appended; answered by
 *       one byte, 0 or the number of the error that forbids it, or by nothing when the asked member
 *       doesn't lead.
 *   <li>{@code Digest}: see {@link PeerHashKvRequest} and {@link PeerHashKvResponse}.
 *   <li>{@code Figures}: nothing; answered by an encoded {@code tidemarkpb.MemberFigures}.
 * </ul>
 *
 * <p>The first four go to the leader. They also exist as {@link ReverseStreamRegistry}, under the
 * same method names in a service of their own.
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
