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
  private long beganNanos;
  private long sinceNanos;
  private long longestNanos;
  private CallStage stage = CallStage.HANDLING;
  private CallStage longest = CallStage.HANDLING;
  private boolean readOnlyTxn;

  /** The call is a Txn without writes, which is timed apart from other ones. */
  public final void markReadOnlyTxn() {
    readOnlyTxn = true;
  }

  final boolean isReadOnlyTxn() {
    return readOnlyTxn;
  }

  final void beginTiming() {
    beganNanos = System.nanoTime();
    sinceNanos = beganNanos;
  }

  /** The call is over with the stage it was in, and begins this one. */
  public final void enter(CallStage next) {
    enter(next, System.nanoTime());
  }

  /** The call's command was applied; its time in {@link CallStage#LOG} can be told apart. */
  public final void applied(ProposalTimestamps times) {
    stage = CallStage.QUEUE;
    enter(CallStage.COMMIT, times.sentNanos());
    enter(CallStage.APPLY, times.applyStartNanos());
    enter(CallStage.REPLY, times.applyEndNanos());
  }

  private void enter(CallStage next, long nowNanos) {
    long took = nowNanos - sinceNanos;
    if (took > longestNanos) {
      longestNanos = took;
      longest = stage;
    }
    stage = next;
    sinceNanos = nowNanos;
  }

  final long sinceBeginNanos(long nowNanos) {
    return nowNanos - beganNanos;
  }

  /** The stage that took longest up to now. */
  final CallStage longest(long nowNanos) {
    return nowNanos - sinceNanos > longestNanos ? stage : longest;
  }

  final long longestNanos(long nowNanos) {
    return Math.max(longestNanos, nowNanos - sinceNanos);
  }
}
