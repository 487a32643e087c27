package io.tidemark.raftcore.ratis;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.DataQueue;
import org.jspecify.annotations.Nullable;

/**
 * Has a follower confirm what it has of the leader's log on its disk, no more and no less.
 *
 * <p>Ratis confirms entries that come a second time at once, though the first copies may still wait
 * for their sync, or even for the cut that takes an old leader's entries off the disk. And it
 * confirms nothing to a heartbeat: entries whose answer was lost stay uncommitted until further
 * ones come, which under a leader that isn't ready yet is never. Thread-safe.
 */
final class Confirmations implements ServerInterceptor {
  private static final long NOTHING = RaftLog.INVALID_LOG_INDEX;

  /**
   * The log's way to the disk.
   *
   * @param synced the last entry that is there; too high while the log waits to be cut back
   * @param idle whether nothing waits; entries always do behind such a cut
   * @param continuedBy whether a request begins where the log ends
   */
  record Disk(
      LongSupplier synced, BooleanSupplier idle, Predicate<AppendEntriesRequestProto> continuedBy) {
    static Disk of(RaftLog log) {
      DataQueue<?> tasks =
          (DataQueue<?>) Unexported.read(Unexported.read(log, "fileLogWorker"), "queue");
      return new Disk(
          log::getFlushIndex,
          () -> tasks.getNumElements() == 0,
          request -> continues(request, log));
    }

    private static boolean continues(AppendEntriesRequestProto request, RaftLog log) {
      return ((RaftLogBase) log).isOpened()
          && TermIndex.valueOf(request.getPreviousLog()).equals(log.getLastEntryTermIndex());
    }

    /**
     * The reply with what it may confirm.
     *
     * @param probe the newest heartbeat of its stream that named an entry
     * @param doubted the call id of its stream's newest entries that didn't continue the log, so
     *     that their answer may have waited for no write
     */
    AppendEntriesReplyProto confirming(
        AppendEntriesReplyProto reply, @Nullable AppendEntriesRequestProto probe, long doubted) {
      if (reply.getResult() != AppendEntriesReplyProto.AppendResult.SUCCESS) {
        return reply;
      }
      long callId = reply.getServerReply().getCallId();
      long same = reply.getMatchIndex();
      if (probe != null && probe.getServerRequest().getCallId() == callId) {
        same = idle.getAsBoolean() ? probe.getPreviousLog().getIndex() : NOTHING;
      } else if (callId <= doubted && !idle.getAsBoolean()) {
        same = NOTHING; // later entries confirm them, or a probe
      }
      long match = Math.min(same, synced.getAsLong());
      return match == reply.getMatchIndex()
          ? reply
          : reply.toBuilder().setMatchIndex(match).build();
    }
  }

  private volatile Disk disk = new Disk(() -> NOTHING, () -> false, request -> false);

  /** Nothing is confirmed before. After the division's start. */
  void attach(RaftLog log) {
    this.disk = Disk.of(log);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    AtomicReference<@Nullable AppendEntriesRequestProto> probe = new AtomicReference<>();
    AtomicLong doubted = new AtomicLong(Long.MIN_VALUE);
    ServerCall<Q, A> confirming =
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked")
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply
                    ? (A) disk.confirming(reply, probe.get(), doubted.get())
                    : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(confirming, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto request) {
          note(request);
        }
        super.onMessage(message);
      }

      private void note(AppendEntriesRequestProto request) {
        if (request.getEntriesCount() == 0) {
          if (request.hasPreviousLog()) {
            probe.set(request);
          }
        } else if (!disk.continuedBy().test(request)) {
          doubted.set(request.getServerRequest().getCallId());
        }
      }
    };
  }
}
