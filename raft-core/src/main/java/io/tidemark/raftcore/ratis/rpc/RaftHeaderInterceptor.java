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
 * Validates the group, the recipient and the sender of Raft requests before anything else sees
 * them.
 *
 * <p>A stale DNS record can lead to a member that has taken over another member's IP address. Ratis
 * checks only the group, so the leader would count one member's acknowledgements twice and commit
 * entries that no majority has. The rejection also makes the sender resolve the name again.
 *
 * <p>Ratis interns every sender's ID for the life of the JVM, and the metrics keep series for it.
 * Unknown senders cannot all be rejected, because a member that is behind may not know the leader
 * yet. Therefore only the first {@value #MAX_UNKNOWN_SENDERS} are admitted. Thread-safe.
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
   * @param self this member's Ratis ID
   * @param isKnownMember whether a Ratis ID is or was a member's; must not block
   */
  public RaftHeaderInterceptor(UUID group, String self, Predicate<String> isKnownMember) {
    this.group = RaftGroupId.valueOf(group).toByteString();
    this.self = self;
    this.isKnownMember = isKnownMember;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new AbortableServerCall<Q, A>(call).new AbortableListener(next, headers) {
      @Override
      public void onMessage(Q message) {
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
