package io.tidemark.server.rpc;

import io.tidemark.raftcore.propose.ProposalTimestamps;

/**
 * Where the time of one unary call goes: the stage it is in, and the longest one that is over. The
 * base of {@link Responder}, so that no call needs a second object for it.
 *
 * <p>Told by whichever thread has the call, one after the other, on the clock of {@link
 * System#nanoTime}. When a cancelled call ends while another thread has it, what is read may be a
 * stage old: it goes to the log and nowhere else.
 */
public abstract class CallStageTimer {
  private long startNanos;
  private long stageStartNanos;
  private long longestStageNanos;
  private CallStage callStage = CallStage.HANDLING;
  private CallStage longestStage = CallStage.HANDLING;
  private boolean readOnlyTxn;

  /** The call is a Txn without writes, which is timed apart from other ones. */
  public final void markReadOnlyTxn() {
    readOnlyTxn = true;
  }

  final boolean isReadOnlyTxn() {
    return readOnlyTxn;
  }

  final void startTiming() {
    startNanos = System.nanoTime();
    stageStartNanos = startNanos;
  }

  /** The call is over with the stage it was in, and begins this one. */
  public final void enterStage(CallStage next) {
    enterStage(next, System.nanoTime());
  }

  /** The call's command was applied; its time in {@link CallStage#LOG} can be told apart. */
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
    callStage = next;
    stageStartNanos = nowNanos;
  }

  final long elapsedNanos(long nowNanos) {
    return nowNanos - startNanos;
  }

  /** The stage that took longest up to now. */
  final CallStage longestStage(long nowNanos) {
    return nowNanos - stageStartNanos > longestStageNanos ? callStage : longestStage;
  }

  final long longestStageNanos(long nowNanos) {
    return Math.max(longestStageNanos, nowNanos - stageStartNanos);
  }
}
