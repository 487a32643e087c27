package io.tidemark.raftcore.ratis.election;

import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs vote requests and votes, sent and received, with the messages of etcd's Raft library.
 * Stateless.
 */
public final class VoteLogInterceptor implements ClientInterceptor, ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(VoteLogInterceptor.class);

  private static final String REQUEST_VOTE =
      RaftServerProtocolServiceGrpc.getRequestVoteMethod().getFullMethodName();

  @Override
  public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
      MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
    ClientCall<ReqT, RespT> call = next.newCall(method, options);
    if (!method.getFullMethodName().equals(REQUEST_VOTE)) {
      return call;
    }
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void sendMessage(ReqT message) {
        if (message instanceof RequestVoteRequestProto request) {
          LOG.info(
              "{} [logterm: {}, index: {}] sent {} request to {} at term {}",
              candidate(request),
              request.getCandidateLastEntry().getTerm(),
              request.getCandidateLastEntry().getIndex(),
              type(request),
              voter(request),
              request.getCandidateTerm());
        }
        super.sendMessage(message);
      }
    };
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    if (!RequestVoteCall.isRequestVote(call)) {
      return next.startCall(call, headers);
    }
    AtomicReference<@Nullable ReqT> received = new AtomicReference<>();
    ServerCall<ReqT, RespT> logged =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(RespT message) {
            super.sendMessage(message);
            if (received.get() instanceof RequestVoteRequestProto request
                && message instanceof RequestVoteReplyProto reply) {
              logVote(request, reply);
            }
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(logged, headers)) {
      @Override
      public void onMessage(ReqT message) {
        received.set(message);
        super.onMessage(message);
      }
    };
  }

  private static void logVote(RequestVoteRequestProto request, RequestVoteReplyProto reply) {
    LOG.info(
        reply.getServerReply().getSuccess()
            ? "{} cast {} for {} [logterm: {}, index: {}] at term {}"
            : "{} rejected {} from {} [logterm: {}, index: {}] at term {}",
        voter(request),
        type(request),
        candidate(request),
        request.getCandidateLastEntry().getTerm(),
        request.getCandidateLastEntry().getIndex(),
        reply.getTerm());
  }

  private static String type(RequestVoteRequestProto request) {
    return request.getPreVote() ? "MsgPreVote" : "MsgVote";
  }

  private static String candidate(RequestVoteRequestProto request) {
    return request.getServerRequest().getRequestorId().toStringUtf8();
  }

  private static String voter(RequestVoteRequestProto request) {
    return request.getServerRequest().getReplyId().toStringUtf8();
  }
}
