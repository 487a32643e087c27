package io.tidemark.raftcore.ratis.election;

import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;

/**
 * Wraps a RequestVote call to run a callback before a response that grants a vote or pre-vote is
 * sent.
 */
final class RequestVoteCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
  private static final String REQUEST_VOTE =
      RaftServerProtocolServiceGrpc.getRequestVoteMethod().getFullMethodName();

  private final Runnable beforeGrant;

  /**
   * Wraps a call for which {@link #isRequestVote} is true.
   *
   * @param beforeGrant runs on the thread that sends the response, which may differ from the thread
   *     that received the request
   */
  RequestVoteCall(ServerCall<ReqT, RespT> call, Runnable beforeGrant) {
    super(call);
    this.beforeGrant = beforeGrant;
  }

  static boolean isRequestVote(ServerCall<?, ?> call) {
    return call.getMethodDescriptor().getFullMethodName().equals(REQUEST_VOTE);
  }

  @Override
  public void sendMessage(RespT message) {
    if (message instanceof RequestVoteReplyProto reply && reply.getServerReply().getSuccess()) {
      beforeGrant.run();
    }
    super.sendMessage(message);
  }
}
