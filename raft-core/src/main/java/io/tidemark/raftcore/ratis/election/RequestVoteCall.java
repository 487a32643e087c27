package io.tidemark.raftcore.ratis.election;

import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;

/** A request for a vote or a pre-vote, for interceptors that have to know when it is granted. */
final class RequestVoteCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
  private static final String REQUEST_VOTE =
      RaftServerProtocolServiceGrpc.getRequestVoteMethod().getFullMethodName();

  private final Runnable beforeGrant;

  /**
   * Around a call of which {@link #isRequestVote} holds.
   *
   * @param beforeGrant runs on the thread that answers, which may be another than the call's
   */
  RequestVoteCall(ServerCall<Q, A> call, Runnable beforeGrant) {
    super(call);
    this.beforeGrant = beforeGrant;
  }

  static boolean isRequestVote(ServerCall<?, ?> call) {
    return call.getMethodDescriptor().getFullMethodName().equals(REQUEST_VOTE);
  }

  @Override
  public void sendMessage(A message) {
    if (message instanceof RequestVoteReplyProto reply && reply.getServerReply().getSuccess()) {
      beforeGrant.run();
    }
    super.sendMessage(message);
  }
}
