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
 * Has a follower confirm what it has of the leader's log on its disk, no more and no less.
 *
 * <p>Ratis confirms entries that come a second time at once, though the first copies may still wait
 * for their sync. And it confirms nothing to a heartbeat: entries whose answer was lost stay
 * uncommitted until further ones come, which under a leader that isn't ready yet is never.
 * Thread-safe.
 */
public final class DurableMatchIndexInterceptor implements ServerInterceptor {
  /**
   * The last entry that is on the disk; it counts none that waits for one of {@link
   * TruncationFlushIndexGuard}.
   */
  private volatile LongSupplier flushIndex = () -> RaftLog.INVALID_LOG_INDEX;

  /** Nothing is confirmed before. After the division's start. */
  public void attach(RaftLog log) {
    this.flushIndex = log::getFlushIndex;
  }

  /**
   * The reply with what it may confirm.
   *
   * @param probe the newest heartbeat of its stream that named an entry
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
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    AtomicReference<@Nullable AppendEntriesRequestProto> probe = new AtomicReference<>();
    ServerCall<Q, A> correctingCall =
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked")
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply
                    ? (A) withDurableMatchIndex(reply, probe.get(), flushIndex.getAsLong())
                    : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(correctingCall, headers)) {
      @Override
      public void onMessage(Q message) {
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
