package io.tidemark.raftcore.ratis.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Keeps messages of different terms from being handled at the same time.
 *
 * <p>Ratis judges a leader's entries under its lock, and appends them after letting go of it; a
 * candidate waits for the end of its election in between. A vote that it gives then goes to one who
 * lacks entries that it is about to confirm, and a newer leader's entries are cut off by them.
 *
 * <p>Ratis also takes the configuration of a snapshot whose sender it refuses for its term, so such
 * chunks don't get to it. Thread-safe.
 */
public final class TermFenceInterceptor implements ServerInterceptor {
  /** A network thread may be who waits. After that the call ends, and its sender tries again. */
  private static final long WAIT_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long NO_VOTE = -1;
  private static final Status BUSY = Status.ABORTED.withDescription("busy with another term");
  private static final Status STALE_TERM = Status.ABORTED.withDescription("that term is over");

  private volatile LongSupplier currentTerm = () -> 0;

  /** Of the messages that are being handled. */
  @GuardedBy("this")
  private long activeTerm;

  @GuardedBy("this")
  private int activeMessages;

  /** Tells from now on the member's term. */
  public void attach(LongSupplier termSupplier) {
    this.currentTerm = termSupplier;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new AbortableServerCall<Q, A>(call).new AbortableListener(next, headers) {
      private long voteTerm = NO_VOTE;

      @Override
      public void onMessage(Q message) {
        // Those of a past term Ratis refuses under its lock, and tells their sender of the new one.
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

      /** Where a call of one message is handled. */
      @Override
      public void onHalfClose() {
        if (voteTerm == NO_VOTE) {
          super.onHalfClose();
        } else {
          runFenced(voteTerm, super::onHalfClose);
        }
      }

      private void forwardUnlessStale(long leaderTerm, Q chunk) {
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
