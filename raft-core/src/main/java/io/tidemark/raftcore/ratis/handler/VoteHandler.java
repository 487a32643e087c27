package io.tidemark.raftcore.ratis.handler;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.raftcore.ratis.election.LeaderFailureDetector;
import io.tidemark.raftcore.ratis.election.PreVoteThrottle;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import io.tidemark.raftcore.ratis.rpc.VoteLogger;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;

/**
 * Handles RequestVote, for votes and pre-votes. Blocks on disk I/O. Thread-safe.
 *
 * @param fsyncVote makes the term and vote durable, and throws if it cannot
 */
public record VoteHandler(
    RaftRequestValidator validator,
    TermFence fence,
    PreVoteThrottle preVotes,
    LeaderFailureDetector failureDetector,
    Runnable fsyncVote) {
  private static final Status THROTTLED =
      Status.ABORTED.withDescription(
          "pre-vote rejected: the candidate was already granted pre-votes in this term and"
              + " did not start an election");

  final class Call extends RaftCall<RequestVoteRequestProto, RequestVoteReplyProto> {
    private volatile RequestVoteRequestProto vote = RequestVoteRequestProto.getDefaultInstance();

    Call(ServerCall<RequestVoteRequestProto, RequestVoteReplyProto> call, Metadata metadata) {
      super(validator, call, metadata, RequestVoteRequestProto::getServerRequest);
    }

    @Override
    void onRequest(RequestVoteRequestProto request) {
      vote = request;
      if (!request.getPreVote()) {
        runFenced(fence, request.getCandidateTerm(), () -> forward(request));
      } else if (preVotes.isThrottled(candidate(), request.getCandidateTerm(), System.nanoTime())) {
        abort(THROTTLED);
      } else {
        forward(request);
      }
    }

    @Override
    RequestVoteReplyProto onResponse(RequestVoteReplyProto reply) {
      failureDetector.onVote(vote.getPreVote(), reply.getServerReply().getSuccess());
      if (reply.getServerReply().getSuccess()) {
        if (vote.getPreVote()) {
          preVotes.recordGrant(candidate(), vote.getCandidateTerm(), System.nanoTime());
        } else {
          fsyncVote.run();
        }
      }
      VoteLogger.logVote(vote, reply);
      return reply;
    }

    private String candidate() {
      return vote.getServerRequest().getRequestorId().toStringUtf8();
    }
  }
}
