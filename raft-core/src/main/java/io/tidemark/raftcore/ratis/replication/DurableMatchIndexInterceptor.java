package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.ratis.workaround.TruncationFlushIndexGuard;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Makes a follower acknowledge exactly the entries that match the leader's log and are fsynced.
 *
 * <p>Ratis acknowledges retransmitted entries immediately, even if the first copies still wait for
 * their fsync, so the leader could commit entries that are not durable on a quorum. This
 * interceptor caps the match index of each AppendEntries response at the flush index.
 *
 * <p>Ratis also reports no match index in a heartbeat response. If an acknowledgement is lost, its
 * entries stay uncommitted until more entries are sent, which never happens under a leader that is
 * not ready yet. This interceptor reports the heartbeat's previous log index as the match index.
 * Thread-safe.
 */
public final class DurableMatchIndexInterceptor implements ServerInterceptor {
  /**
   * The last fsynced index. {@link TruncationFlushIndexGuard} keeps it below any pending
   * truncation.
   */
  private volatile LongSupplier flushIndex = () -> RaftLog.INVALID_LOG_INDEX;

  /** Sets the Raft log once Ratis has started. Until then, no entry is acknowledged. */
  public void attach(RaftLog log) {
    this.flushIndex = log::getFlushIndex;
  }

  /**
   * Returns the reply with its match index corrected.
   *
   * @param probe the latest heartbeat on the reply's stream that had a previous log entry, or null
   */
  static AppendEntriesReplyProto withDurableMatchIndex(
      AppendEntriesReplyProto reply, @Nullable AppendEntriesRequestProto probe, long flushIndex) {
    if (reply.getResult() != AppendEntriesReplyProto.AppendResult.SUCCESS) {
      return reply;
    }
    long matchingIndex =
        probe != null && probe.getServerRequest().getCallId() == reply.getServerReply().getCallId()
            ? probe.getPreviousLog().getIndex()
            : reply.getMatchIndex();
    long match = Math.min(matchingIndex, flushIndex);
    return match == reply.getMatchIndex() ? reply : reply.toBuilder().setMatchIndex(match).build();
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    AtomicReference<@Nullable AppendEntriesRequestProto> probe = new AtomicReference<>();
    ServerCall<ReqT, RespT> correctingCall =
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked")
          public void sendMessage(RespT message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply
                    ? (RespT) withDurableMatchIndex(reply, probe.get(), flushIndex.getAsLong())
                    : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(correctingCall, headers)) {
      @Override
      public void onMessage(ReqT message) {
        if (message instanceof AppendEntriesRequestProto request
            && request.getEntriesCount() == 0
            && request.hasPreviousLog()) {
          probe.set(request);
        }
        super.onMessage(message);
      }
    };
  }
}
