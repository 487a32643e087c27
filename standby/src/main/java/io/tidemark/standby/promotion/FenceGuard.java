package io.tidemark.standby.promotion;

import io.tidemark.api.logpb.PromotionRecord;
import io.tidemark.statemachine.standby.Standby;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides what the leader does about the alarms of the source, between the operator's commands. Has
 * no thread and no clock, and makes no call.
 */
final class FenceGuard {
  /** A step for the driver. */
  enum Action {
    /** Lift the fences of the attempts that are void. */
    LIFT_VOID,
    LOWER,
    RAISE,
    /** Commit the source's revision, which shows a write that this cluster lacks. */
    RECORD_REVISION,
    /** Commit whether another standby has fenced the source, which may be stopped soon. */
    RECORD_FOREIGN_FENCE,
    /** Commit that the source needs no guard any more. */
    END
  }

  private FenceGuard() {}

  /** Returns the actions for a report that was made after {@code state} was read. */
  static List<Action> onReport(Standby.Copy state, Fence.Report report, boolean hasLevel3) {
    List<Action> actions = new ArrayList<>();
    if (!(state
        instanceof Standby.Promoted(Standby.Progress progress, PromotionRecord promotion))) {
      // The request to raise a fence can arrive after the abort that was to lift it.
      if (report.hasVoid()) {
        actions.add(Action.LIFT_VOID);
      }
      if (hasLevel3 && report.isForeign() != state.progress().foreignFence()) {
        actions.add(Action.RECORD_FOREIGN_FENCE);
      }
      return actions;
    }
    if (promotion.getRehearsal()) {
      return List.of(Action.LIFT_VOID, Action.END);
    }
    if (report.isRaised() && !report.holds()) {
      actions.addAll(List.of(Action.LIFT_VOID, Action.LOWER));
    }
    if (!report.holds()) {
      actions.add(Action.RAISE);
    }
    if (report.revision()
        > Math.max(progress.source().getRevision(), promotion.getSourceRevision())) {
      actions.add(Action.RECORD_REVISION);
    }
    return actions;
  }

  /** Returns what the operator must know about a report on which the actions have been taken. */
  static Optional<String> problem(Standby.Copy state, Fence.Report report) {
    if (report.isForeign()) {
      return Optional.of(
          state instanceof Standby.Active
              ? FenceGuardDriver.FOREIGN
              : "another standby has fenced the source too, and may take writes; stop that cluster, or run `standby promote --abort` on it");
    }
    if (state instanceof Standby.Promoted promoted) {
      return report.holds() || promoted.promotion().getRehearsal()
          ? Optional.empty()
          : Optional.of(
              "the source takes writes, because its fence has no effect; stop the source");
    }
    return report.isRaised() ? Optional.of(FenceGuardDriver.UNFINISHED) : Optional.empty();
  }
}
