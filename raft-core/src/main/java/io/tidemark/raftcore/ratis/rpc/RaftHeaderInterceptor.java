package io.tidemark.raftcore.ratis.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Validates the group, recipient and sender of Raft requests before any other interceptor sees
 * them.
 *
 * <p>Ratis checks only the group. If a stale DNS record points to a member that has taken over
 * another member's IP address, the leader would count that member's acknowledgements twice and
 * commit entries without a quorum. This interceptor rejects requests for another recipient, which
 * also makes the sender resolve the name again.
 *
 * <p>Ratis interns every sender ID for the life of the JVM, and the metrics keep series for it, so
 * arbitrary IDs would leak memory. Unknown senders cannot all be rejected, because a lagging member
 * may not have the leader in its member list yet. Therefore only the first {@value
 * #MAX_UNKNOWN_SENDERS} are admitted. Thread-safe.
 *
 * <p>Compare etcd's {@code checkClusterCompatibilityFromHeader}.
 */
public final class RaftHeaderInterceptor implements ServerInterceptor {
  private static final int MAX_UNKNOWN_SENDERS = 64;
  private static final Pattern MEMBER_ID = Pattern.compile("[0-9a-f]{1,16}");

  private final ByteString group;
  private final String self;
  private final Predicate<String> isKnownMember;

  @GuardedBy("this")
  private final Set<String> unknownSenders = new HashSet<>();

  /**
   * Creates the interceptor of one member.
   *
   * @param self this member's Ratis peer ID
   * @param isKnownMember tests whether a peer ID belongs to a current or former member; must not
   *     block
   */
  public RaftHeaderInterceptor(UUID group, String self, Predicate<String> isKnownMember) {
    this.group = RaftGroupId.valueOf(group).toByteString();
    this.self = self;
    this.isKnownMember = isKnownMember;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    return new AbortableServerCall<ReqT, RespT>(call).new AbortableListener(next, headers) {
      @Override
      public void onMessage(ReqT message) {
        RaftRpcRequestProto header = RaftRpcHeaders.header(message);
        String error = header == null ? null : validate(header);
        if (error == null) {
          super.onMessage(message);
        } else {
          abort(Status.FAILED_PRECONDITION.withDescription(error));
        }
      }
    };
  }

  /** Returns the reason to reject a request, or null. */
  private @Nullable String validate(RaftRpcRequestProto header) {
    if (!header.getRaftGroupId().getId().equals(group)) {
      return "cluster ID mismatch: the peer URL leads to member " + self + " of another cluster";
    }
    if (!header.getReplyId().toStringUtf8().equals(self)) {
      return "member ID mismatch: the peer URL leads to member " + self;
    }
    String sender = header.getRequestorId().toStringUtf8();
    return isKnownMember.test(sender) || admitUnknown(sender)
        ? null
        : "the sender is not a member of this cluster";
  }

  private synchronized boolean admitUnknown(String sender) {
    unknownSenders.removeIf(isKnownMember);
    if (unknownSenders.size() < MAX_UNKNOWN_SENDERS && MEMBER_ID.matcher(sender).matches()) {
      unknownSenders.add(sender);
    }
    return unknownSenders.contains(sender);
  }
}
