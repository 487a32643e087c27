package io.tidemark.raftcore.ratis;

import io.tidemark.raftcore.ratis.rpc.AbortableServerCall;
import io.tidemark.raftcore.ratis.rpc.RaftRpcHeaders;
import java.util.function.LongPredicate;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the calls of members that were removed, before Ratis sees their messages. Ratis refuses
 * votes to whoever isn't in the configuration, but follows any leader of a higher term: members
 * that a forced new cluster has left behind could agree among themselves and take the survivor in
 * again, with other data. Thread-safe.
 */
final class RemovedMemberInterceptor implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(RemovedMemberInterceptor.class);

  private final String self;
  private final LongPredicate isRemoved;

  /**
   * One that has refused nobody yet.
   *
   * @param isRemoved whether a member's messages are refused; asked for each message
   */
  RemovedMemberInterceptor(String self, LongPredicate isRemoved) {
    this.self = self;
    this.isRemoved = isRemoved;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new AbortableServerCall<Q, A>(call).new AbortableListener(next, headers) {
      @Override
      public void onMessage(Q message) {
        String sender = RaftRpcHeaders.senderOf(message);
        if (sender == null || !isRemoved.test(RatisNode.memberId(sender))) {
          super.onMessage(message);
        } else {
          abort(logRejection(sender));
        }
      }
    };
  }

  private Status logRejection(String sender) {
    LOG.atWarn()
        .addKeyValue("local-member-id", self)
        .addKeyValue("removed-member-id", sender)
        .log("rejected Raft message from removed member");
    return Status.FAILED_PRECONDITION.withDescription(
        "member " + sender + " has been permanently removed from the cluster");
  }
}
