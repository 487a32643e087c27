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
 * Rejects Raft messages from removed members before Ratis sees them.
 *
 * <p>Ratis denies votes to candidates outside its configuration, but follows any leader with a
 * higher term. After {@code --force-new-cluster}, the removed members could elect a leader among
 * themselves, which would pull the surviving member back into the old cluster and its divergent
 * data. This interceptor aborts their calls. Thread-safe.
 *
 * <p>Compare etcd's {@code IsIDRemoved}.
 */
final class RemovedMemberInterceptor implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(RemovedMemberInterceptor.class);

  private final String self;
  private final LongPredicate isRemoved;

  /**
   * Creates the interceptor of one member.
   *
   * @param isRemoved tests whether a member ID belongs to a removed member; called for each message
   */
  RemovedMemberInterceptor(String self, LongPredicate isRemoved) {
    this.self = self;
    this.isRemoved = isRemoved;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    return new AbortableServerCall<ReqT, RespT>(call).new AbortableListener(next, headers) {
      @Override
      public void onMessage(ReqT message) {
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
