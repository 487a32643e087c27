package io.tidemark.standby.promotion;

import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.statemachine.standby.Standby;

/**
 * Decides the steps of one {@code standby promote}. It takes the outcome of each action as an
 * event, and returns the next action. Has no thread and no clock, and makes no call.
 *
 * <pre>
 * planned  Inspect, Verify, Begin, Raise, Drain, Inspect, Commit
 * forced   Inspect, Begin, Raise, Drain, Inspect, Commit; without a source only Begin and Commit
 * abort    Abort, Lift
 * </pre>
 *
 * <p>A failed action ends the command, and a later command goes on with the same attempt. Whatever
 * grows with the store comes before the fence.
 */
final class Promotion {
  enum Mode {
    PLANNED,
    FORCED,
    ABORT
  }

  /** The outcome of an action. */
  sealed interface Event {
    /** The action has succeeded, and has no result. */
    record Done() implements Event {}

    record Inspected(Fence.Report report) implements Event {}

    /** The standby has everything of the source up to this revision. */
    record Drained(long revision) implements Event {}

    /** The source has failed, which only a forced promotion survives. */
    record SourceLost() implements Event {}
  }

  /** A step for the driver. */
  sealed interface Action {
    /** Look at the source's alarms, and prove the fence of this attempt. */
    record Inspect(long attempt) implements Action {}

    /** Compare all keys, and copy leases, users and quotas. */
    record Verify() implements Action {}

    /** Commit the start of the attempt after this one. */
    record Begin(long previous) implements Action {}

    /** Commit the end of all attempts. */
    record Abort() implements Action {}

    /** Lift the fences of the attempts that are void. */
    record Lift() implements Action {}

    record Raise(long attempt) implements Action {}

    /** Copy what the source has written before the fence. */
    record Drain() implements Action {}

    /**
     * Commit the entry that promotes.
     *
     * @param sourceRevision the source's last revision, or 0 if the source is lost
     */
    record Commit(long attempt, long sourceRevision, boolean fenced, boolean rehearsal)
        implements Action {}

    record Refuse(String reason) implements Action {}

    record Finish() implements Action {}
  }

  private static final String NO_EFFECT =
      "the source still takes writes behind the fence; stop whatever disarms its alarms, or restart its members if it runs etcd 3.5 and has other alarms";

  private final Mode mode;
  private final boolean numbersAttempts;
  private long attempt;
  private boolean begun;
  private boolean hasVoidFence;
  private boolean foreignFence;
  private boolean sourceLost;
  private boolean retried;

  /** Negative until the fence has been raised and the last revisions are copied. */
  private long drainedRevision = -1;

  private Action last;

  /**
   * Starts a command.
   *
   * @param progress the standby's state, after all entries that were committed before the command
   * @param numbersAttempts false below feature level 3, where there is only attempt 0
   */
  Promotion(Mode mode, Standby.Progress progress, boolean numbersAttempts) {
    this.mode = mode;
    this.numbersAttempts = numbersAttempts;
    this.foreignFence = progress.foreignFence();
    this.attempt = progress.attempt();
    this.begun = progress.promoting() || !numbersAttempts;
    this.last = mode == Mode.ABORT ? new Action.Abort() : new Action.Inspect(attempt);
  }

  Action first() {
    return last;
  }

  /** Returns the action that follows the outcome of the previous one. */
  Action next(Event event) {
    last =
        switch (event) {
          case Event.Done _ -> afterSuccess();
          case Event.Inspected(Fence.Report report) -> afterInspection(report);
          case Event.Drained(long revision) -> {
            drainedRevision = revision;
            yield new Action.Inspect(attempt);
          }
          case Event.SourceLost _ -> {
            sourceLost = true;
            yield foreignFence ? new Action.Refuse(FenceGuardDriver.FOREIGN) : fence();
          }
        };
    return last;
  }

  private Action afterSuccess() {
    return switch (last) {
      case Action.Verify _ -> fence();
      case Action.Begin _ -> {
        attempt++;
        begun = true;
        yield fence();
      }
      case Action.Abort _ -> new Action.Lift();
      case Action.Lift _ -> {
        boolean beforeFence = hasVoidFence;
        hasVoidFence = false;
        yield beforeFence ? fence() : new Action.Finish();
      }
      case Action.Raise _ -> new Action.Drain();
      case Action.Commit commit -> commit.rehearsal ? new Action.Lift() : new Action.Finish();
      case Action.Inspect _, Action.Drain _, Action.Refuse _, Action.Finish _ ->
          throw new IllegalStateException("no result for " + last);
    };
  }

  /** Returns the next step toward a raised fence. */
  private Action fence() {
    if (!begun) {
      return new Action.Begin(attempt);
    }
    if (sourceLost) {
      return new Action.Commit(attempt, 0, false, false);
    }
    // In etcd 3.5, a fence takes effect only if it is the first CORRUPT alarm.
    return hasVoidFence ? new Action.Lift() : new Action.Raise(attempt);
  }

  private Action afterInspection(Fence.Report report) {
    foreignFence = report.isForeign();
    if (foreignFence) {
      return new Action.Refuse(FenceGuardDriver.FOREIGN);
    }
    if (drainedRevision < 0) {
      hasVoidFence = report.hasVoid() || (report.isRaised() && !begun);
      return mode == Mode.PLANNED ? new Action.Verify() : fence();
    }
    if (mode == Mode.FORCED) {
      return new Action.Commit(attempt, report.revision(), report.holds(), false);
    }
    if (report.holds() && report.revision() == drainedRevision) {
      boolean rehearsal = numbersAttempts && report.admission() == SourceMember.Admission.STANDBY;
      return new Action.Commit(attempt, drainedRevision, true, rehearsal);
    }
    if (retried || !numbersAttempts) {
      return new Action.Refuse(NO_EFFECT);
    }
    // This fence cannot be lowered and raised again: a late request would lower it once more.
    retried = true;
    begun = false;
    hasVoidFence = true;
    return fence();
  }
}
