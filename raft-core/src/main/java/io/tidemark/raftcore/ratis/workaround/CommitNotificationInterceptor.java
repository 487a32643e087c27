package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * A follower's side of the word that an entry is committed: a heartbeat that names the entry and
 * wants no answer. Ratis doesn't see it; a member of an older version answers it like any other.
 *
 * <p>It holds whoever sent it, and whenever: a log that has the entry with this term and index is
 * the same as the sender's up to there (Raft, section 5.3). Thread-safe.
 */
public final class CommitNotificationInterceptor implements ServerInterceptor {
  /** Tells a notice from other heartbeats. */
  public static final long CALL_ID = -1;

  private static final RatisReflection GET_STATE =
      RatisReflection.method("server.impl.RaftServerImpl", "getState");
  private static final RatisReflection UPDATE_COMMIT_INDEX =
      RatisReflection.method(
          "server.impl.ServerState", "updateCommitIndex", long.class, long.class, boolean.class);

  private volatile RaftServer.@Nullable Division division;

  /** From now on notices count. After the division's start. */
  public void attach(RaftServer.Division startedDivision) {
    this.division = startedDivision;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        RaftServer.Division startedDivision = division;
        if (startedDivision != null
            && message instanceof AppendEntriesRequestProto request
            && request.getServerRequest().getCallId() == CALL_ID) {
          advanceCommitIndex(startedDivision, request);
          call.request(1);
        } else {
          super.onMessage(message);
        }
      }
    };
  }

  private static void advanceCommitIndex(
      RaftServer.Division division, AppendEntriesRequestProto notification) {
    if (!division.getInfo().isAlive()
        || division.getInfo().isLeader()
        || !division
            .getMemberId()
            .getGroupId()
            .toByteString()
            .equals(notification.getServerRequest().getRaftGroupId().getId())) {
      return;
    }
    TermIndexProto committed = notification.getPreviousLog();
    TermIndex localEntry = division.getRaftLog().getTermIndex(committed.getIndex());
    if (localEntry != null && localEntry.getTerm() == committed.getTerm()) {
      UPDATE_COMMIT_INDEX.invoke(
          GET_STATE.invoke(division), localEntry.getIndex(), notification.getLeaderTerm(), false);
    }
  }
}
