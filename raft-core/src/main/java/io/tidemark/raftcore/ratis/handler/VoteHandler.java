package io.tidemark.raftcore.ratis.handler;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.election.Action;
import io.tidemark.raftcore.election.VoteRequest;
import io.tidemark.raftcore.ratis.election.ElectionDriver;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;

/** Handles RequestVote and StartLeaderElection. Blocks on disk I/O. Thread-safe. */
public record VoteHandler(
    RaftRequestValidator validator, TermFence fence, ElectionDriver elections) {
  final class RequestVote extends RaftCall<RequestVoteRequestProto, RequestVoteReplyProto> {
    RequestVote(
        ServerCall<RequestVoteRequestProto, RequestVoteReplyProto> call, Metadata metadata) {
      super(validator, call, metadata, RequestVoteRequestProto::getServerRequest);
    }

    @Override
    void onRequest(RequestVoteRequestProto request) {
      if (!elections.isRunning()) {
        abort(Status.UNAVAILABLE.withDescription("the member is starting or stopping"));
      } else if (request.getPreVote()) {
        respond(() -> vote(request));
      } else {
        runFenced(fence, request.getCandidateTerm(), () -> respond(() -> vote(request)));
      }
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) {
      RaftRpcRequestProto header = request.getServerRequest();
      Action.Respond response =
          elections.onVoteRequest(
              new VoteRequest(
                  sender(header),
                  request.getCandidateTerm(),
                  position(request.getCandidateLastEntry()),
                  request.getPreVote()));
      return RequestVoteReplyProto.newBuilder()
          .setServerReply(replyTo(header).setSuccess(response.granted()))
          .setTerm(response.term())
          .build();
    }
  }

  final class TimeoutNow
      extends RaftCall<StartLeaderElectionRequestProto, StartLeaderElectionReplyProto> {
    TimeoutNow(
        ServerCall<StartLeaderElectionRequestProto, StartLeaderElectionReplyProto> call,
        Metadata metadata) {
      super(validator, call, metadata, StartLeaderElectionRequestProto::getServerRequest);
    }

    @Override
    void onRequest(StartLeaderElectionRequestProto request) {
      RaftRpcRequestProto header = request.getServerRequest();
      long sender = sender(header);
      LogPosition lastEntry = position(request.getLeaderLastEntry());
      respond(() ->
          StartLeaderElectionReplyProto.newBuilder()
              .setServerReply(replyTo(header).setSuccess(elections.onTimeoutNow(sender, lastEntry)))
              .build());
    }
  }

  private static long sender(RaftRpcRequestProto header) {
    return PeerIds.memberId(header.getRequestorId().toStringUtf8());
  }

  private static LogPosition position(TermIndexProto entry) {
    return new LogPosition(entry.getTerm(), entry.getIndex());
  }

  private static RaftRpcReplyProto.Builder replyTo(RaftRpcRequestProto header) {
    return RaftRpcReplyProto.newBuilder()
        .setRequestorId(header.getRequestorId())
        .setReplyId(header.getReplyId())
        .setRaftGroupId(header.getRaftGroupId())
        .setCallId(header.getCallId());
  }
}
