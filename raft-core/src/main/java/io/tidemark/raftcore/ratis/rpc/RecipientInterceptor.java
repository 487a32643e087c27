package io.tidemark.raftcore.ratis.rpc;

import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Rejects Raft messages that are addressed to another member.
 *
 * <p>A stale DNS record can lead to a member that has taken over another member's IP address. Ratis
 * checks only the group, so the leader would count one member's acknowledgements twice and commit
 * entries that no majority has. The rejection also makes the sender resolve the name again.
 * Thread-safe.
 *
 * @param self this member's Ratis id
 */
public record RecipientInterceptor(String self) implements ServerInterceptor {
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new AbortableServerCall<Q, A>(call).new AbortableListener(next, headers) {
      @Override
      public void onMessage(Q message) {
        String recipient = RaftRpcHeaders.recipientOf(message);
        if (recipient == null || recipient.equals(self)) {
          super.onMessage(message);
        } else {
          abort(
              Status.FAILED_PRECONDITION.withDescription(
                  "the peer URL of member " + recipient + " leads to member " + self));
        }
      }
    };
  }
}
