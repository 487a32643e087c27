package io.tidemark.raftcore.ratis.replication;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * The heartbeat of a ReadIndex round, which only asks whether the follower is still in the leader's
 * term. It says nothing about the log, so a follower can acknowledge it without Ratis. Stateless.
 */
public final class TermConfirmations {
  private TermConfirmations() {}

  static AppendEntriesRequestProto.Builder newRequest(long term) {
    return AppendEntriesRequestProto.newBuilder()
        .setLeaderTerm(term)
        .setLeaderCommit(RaftLog.INVALID_LOG_INDEX);
  }

  /** Returns whether a request is such a heartbeat. All others have the leader's commit index. */
  public static boolean isOne(AppendEntriesRequestProto request) {
    return request.getCommitInfosCount() == 0
        && request.getEntriesCount() == 0
        && !request.hasPreviousLog();
  }

  /** Returns the response of a follower that was in the leader's term after the request arrived. */
  public static AppendEntriesReplyProto acknowledge(
      AppendEntriesRequestProto request, long commitIndex) {
    return AppendEntriesReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setCallId(request.getServerRequest().getCallId())
                .setSuccess(true))
        .setResult(AppendEntriesReplyProto.AppendResult.SUCCESS)
        .setTerm(request.getLeaderTerm())
        .setFollowerCommit(commitIndex)
        .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
        .setIsHearbeat(true)
        .build();
  }
}
