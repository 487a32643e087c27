package io.tidemark.raftcore.ratis.election;

import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs vote requests and votes with the messages of etcd's Raft library. */
final class VoteLogger {
  private static final Logger LOG = LoggerFactory.getLogger(VoteLogger.class);

  private VoteLogger() {}

  /** Logs a request that this member sends as a candidate. */
  static void logSent(RequestVoteRequestProto request) {
    LOG.info(
        "{} [logterm: {}, index: {}] sent {} request to {} at term {}",
        candidate(request),
        request.getCandidateLastEntry().getTerm(),
        request.getCandidateLastEntry().getIndex(),
        type(request),
        voter(request),
        request.getCandidateTerm());
  }

  /** Logs this member's response to a candidate. */
  static void logVote(RequestVoteRequestProto request, RequestVoteReplyProto reply) {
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
