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
 * Advances a follower's commit index when the leader sends a commit notification.
 *
 * <p>Ratis sends the commit index only with the next entries or heartbeat, so a follower would
 * apply the last write of a burst up to one heartbeat interval late. Tidemark's leader therefore
 * sends a notification: a heartbeat that names the committed entry and needs no response. This
 * interceptor handles it without passing it to Ratis. A member of an older version responds to it
 * like any other heartbeat.
 *
 * <p>A notification is valid regardless of its sender and age: a log that contains an entry with
 * the same term and index is identical to the sender's up to that entry (Log Matching, Raft paper
 * section 5.3). Thread-safe.
 */
public final class CommitNotificationInterceptor implements ServerInterceptor {
  /** The call ID that marks a heartbeat as a commit notification. */
  public static final long CALL_ID = -1;

  private static final RatisReflection GET_STATE =
      RatisReflection.method("server.impl.RaftServerImpl", "getState");
  private static final RatisReflection UPDATE_COMMIT_INDEX =
      RatisReflection.method(
          "server.impl.ServerState", "updateCommitIndex", long.class, long.class, boolean.class);

  private volatile RaftServer.@Nullable Division division;

  /** Starts handling notifications. Must be called after Ratis has started. */
  public void attach(RaftServer.Division startedDivision) {
    this.division = startedDivision;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(ReqT message) {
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
