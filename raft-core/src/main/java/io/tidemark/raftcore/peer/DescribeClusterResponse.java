package io.tidemark.raftcore.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Response to a {@link DescribeClusterRequest}.
 *
 * @param clusterId the cluster ID
 * @param memberId the ID of the responding member
 * @param removed whether the member named in the request was removed
 * @param inConfiguration whether that member is in the responder's Raft configuration
 * @param members the member table
 * @param initialMembers the initial cluster; empty if the cluster was restored from a backup
 */
public record DescribeClusterResponse(
    long clusterId,
    long memberId,
    boolean removed,
    boolean inConfiguration,
    List<Member> members,
    List<Member> initialMembers) {
  private static final int HEADER_BYTES = 1 + Integer.BYTES;
  private static final int REMOVED = 1;
  private static final int IN_CONFIGURATION = 2;

  public DescribeClusterResponse {
    members = List.copyOf(members);
    initialMembers = List.copyOf(initialMembers);
  }

  /**
   * Encodes the flags (1 byte), the length of the first list (4 bytes), the members as a {@code
   * MemberListResponse} with a header, and the initial members as one without.
   */
  byte[] encode() {
    byte[] first =
        MemberListResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setClusterId(clusterId).setMemberId(memberId))
            .addAllMembers(members)
            .build()
            .toByteArray();
    byte[] second =
        MemberListResponse.newBuilder().addAllMembers(initialMembers).build().toByteArray();
    int flags = (removed ? REMOVED : 0) | (inConfiguration ? IN_CONFIGURATION : 0);
    return ByteBuffer.allocate(HEADER_BYTES + first.length + second.length)
        .put((byte) flags)
        .putInt(first.length)
        .put(first)
        .put(second)
        .array();
  }

  /**
   * Decodes a response.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  static DescribeClusterResponse decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int flags = bytes.length < HEADER_BYTES ? -1 : in.get();
    int length = flags < 0 ? -1 : in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException("malformed Describe response: " + bytes.length + " bytes");
    }
    try {
      MemberListResponse first = MemberListResponse.parseFrom(in.slice().limit(length));
      in.position(in.position() + length);
      MemberListResponse second = MemberListResponse.parseFrom(in);
      return new DescribeClusterResponse(
          first.getHeader().getClusterId(),
          first.getHeader().getMemberId(),
          (flags & REMOVED) != 0,
          (flags & IN_CONFIGURATION) != 0,
          first.getMembersList(),
          second.getMembersList());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("malformed Describe response", e);
    }
  }
}
