package io.tidemark.server.rpc;

import io.grpc.Status;
import io.tidemark.member.propose.ProposalTimestamps;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the current stage and the longest completed stage of one unary call. {@link Responder}
 * extends this class to save an allocation per call.
 *
 * <p>Not synchronized: the threads that process a call update the timer one after another, using
 * {@link System#nanoTime}. If a call is cancelled while another thread is processing it, the values
 * read may be one stage out of date. This is harmless because they are only logged and traced.
 */
public abstract class CallStageTimer {
  private long startNanos;
  private long stageStartNanos;
  private long longestStageNanos;
  private CallStage callStage = CallStage.HANDLING;
  private CallStage longestStage = CallStage.HANDLING;
  private boolean readOnlyTxn;
  private CallTracer.@Nullable Trace trace;

  /**
   * Marks the call as a read-only Txn, whose latency is recorded separately from other
   * transactions.
   */
  public final void markReadOnlyTxn() {
    readOnlyTxn = true;
  }

  final boolean isReadOnlyTxn() {
    return readOnlyTxn;
  }

  /** Starts the first stage. Stages are also added to {@code sampled}, unless it is null. */
  final void startTiming(CallTracer.@Nullable Trace sampled) {
    trace = sampled;
    startNanos = System.nanoTime();
    stageStartNanos = startNanos;
  }

  /** Ends the current stage and starts {@code next}. */
  public final void enterStage(CallStage next) {
    enterStage(next, System.nanoTime());
  }

  /**
   * Splits the time spent in {@link CallStage#LOG} into queue, commit and apply time. Called after
   * the command has been applied.
   */
  public final void recordWriteStages(ProposalTimestamps timestamps) {
    callStage = CallStage.QUEUE;
    enterStage(CallStage.COMMIT, timestamps.sentNanos());
    enterStage(CallStage.APPLY, timestamps.applyStartNanos());
    enterStage(CallStage.REPLY, timestamps.applyEndNanos());
  }

  private void enterStage(CallStage next, long nowNanos) {
    long elapsedNanos = nowNanos - stageStartNanos;
    if (elapsedNanos > longestStageNanos) {
      longestStageNanos = elapsedNanos;
      longestStage = callStage;
    }
    if (callStage == CallStage.QUEUE || callStage == CallStage.THREAD) {
      onQueued(Math.max(0, elapsedNanos));
    }
    if (trace != null) {
      trace.addStage(callStage, stageStartNanos, nowNanos);
    }
    callStage = next;
    stageStartNanos = nowNanos;
  }

  /** Called with the time that the call has waited to be proposed, or for a thread. */
  abstract void onQueued(long nanos);

  final void endTrace(Status status) {
    if (trace != null) {
      long now = System.nanoTime();
      trace.addStage(callStage, stageStartNanos, now);
      trace.end(status, now);
    }
  }

  final long elapsedNanos(long nowNanos) {
    return nowNanos - startNanos;
  }

  /** Returns the longest stage so far, including the current one. */
  final CallStage longestStage(long nowNanos) {
    return nowNanos - stageStartNanos > longestStageNanos ? callStage : longestStage;
  }

  final long longestStageNanos(long nowNanos) {
    return Math.max(longestStageNanos, nowNanos - stageStartNanos);
  }
}
