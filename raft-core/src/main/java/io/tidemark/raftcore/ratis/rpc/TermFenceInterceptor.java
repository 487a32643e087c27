package io.tidemark.raftcore.ratis.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Prevents Raft messages of different terms from being processed concurrently.
 *
 * <p>Ratis validates an AppendEntries request under its server lock, but appends the entries after
 * releasing the lock; a candidate even waits for its own election to end in between. In that window
 * the member could vote for a candidate that lacks entries which the member then acknowledges, or
 * the delayed append could truncate the entries of a newer leader. This interceptor makes a message
 * wait until all messages of other terms have been processed.
 *
 * <p>Ratis also adopts the configuration in an InstallSnapshot request that it rejects for a stale
 * term, so this interceptor aborts such requests first. Thread-safe.
 */
public final class TermFenceInterceptor implements ServerInterceptor {
  /**
   * How long a message waits for those of another term before its call is aborted and the sender
   * retries. Short, because the waiting thread may be an event loop.
   */
  private static final long WAIT_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long NO_VOTE = -1;
  private static final Status BUSY =
      Status.ABORTED.withDescription(
          "timed out waiting for a message of another term to be processed");
  private static final Status STALE_TERM =
      Status.ABORTED.withDescription("the sender's term is stale");

  private volatile LongSupplier currentTerm = () -> 0;

  /** The term of the messages that are being processed. */
  @GuardedBy("this")
  private long activeTerm;

  @GuardedBy("this")
  private int activeMessages;

  /** Sets the source of this member's current term. */
  public void attach(LongSupplier termSupplier) {
    this.currentTerm = termSupplier;
  }

  /**
   * Checks that Ratis appends entries on the thread that delivers the request. With {@code
   * append-entries.compose.enabled}, it appends them on its own pool, when this interceptor no
   * longer holds back messages of other terms.
   *
   * @throws IllegalArgumentException if that property is enabled
   */
  public static void checkProperties(RaftProperties properties) {
    if (RaftServerConfigKeys.Log.appendEntriesComposeEnabled(properties)) {
      throw new IllegalArgumentException(
          RaftServerConfigKeys.Log.APPEND_ENTRIES_COMPOSE_ENABLED_KEY
              + " must be false, or a delayed append can overwrite committed entries");
    }
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    return new AbortableServerCall<ReqT, RespT>(call).new AbortableListener(next, headers) {
      private long voteTerm = NO_VOTE;

      @Override
      public void onMessage(ReqT message) {
        // AppendEntries of a stale term need not wait for messages of other terms: Ratis rejects it
        // under its lock and returns
        // the current term to the sender.
        if (message instanceof AppendEntriesRequestProto entries
            && entries.getLeaderTerm() >= currentTerm.getAsLong()) {
          runFenced(entries.getLeaderTerm(), () -> super.onMessage(message));
        } else if (message instanceof InstallSnapshotRequestProto chunk) {
          runFenced(
              chunk.getLeaderTerm(), () -> forwardUnlessStale(chunk.getLeaderTerm(), message));
        } else {
          if (message instanceof RequestVoteRequestProto vote && !vote.getPreVote()) {
            voteTerm = vote.getCandidateTerm();
          }
          super.onMessage(message);
        }
      }

      /**
       * Makes a RequestVote wait for messages of other terms here, because gRPC invokes the handler
       * of a unary call on half-close.
       */
      @Override
      public void onHalfClose() {
        if (voteTerm == NO_VOTE) {
          super.onHalfClose();
        } else {
          runFenced(voteTerm, super::onHalfClose);
        }
      }

      private void forwardUnlessStale(long leaderTerm, ReqT chunk) {
        if (leaderTerm < currentTerm.getAsLong()) {
          abort(STALE_TERM);
        } else {
          super.onMessage(chunk);
        }
      }

      private void runFenced(long senderTerm, Runnable handler) {
        if (!enter(senderTerm)) {
          abort(BUSY);
          return;
        }
        try {
          handler.run();
        } finally {
          exit();
        }
      }
    };
  }

  private synchronized boolean enter(long senderTerm) {
    long deadline = System.nanoTime() + WAIT_TIMEOUT_NANOS;
    while (activeMessages > 0 && activeTerm != senderTerm) {
      long remainingNanos = deadline - System.nanoTime();
      if (remainingNanos <= 0) {
        return false;
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
    activeTerm = senderTerm;
    activeMessages++;
    return true;
  }

  private synchronized void exit() {
    if (--activeMessages == 0) {
      notifyAll();
    }
  }
}
