package io.tidemark.tools.chaos.nemesis;

import java.util.Locale;

/**
 * The record of an injected fault. Times are {@link System#nanoTime} values.
 *
 * @param scheduled the schedule entry
 * @param members the names of the affected members
 * @param startNanos the time of injection
 * @param healedNanos the time at which the fault was healed
 * @param readyNanos the time at which all members were serving and caught up again, or 0 if
 *     recovery timed out
 * @param failoverMillis the time until another member became leader, or -1 if the fault did not
 *     force an election
 * @param evidence evidence that the fault took effect, or empty if there is none
 */
public record FaultRecord(
    ScheduledFault scheduled,
    String members,
    long startNanos,
    long healedNanos,
    long readyNanos,
    long failoverMillis,
    String evidence) {
  /** Returns what happened as a clause, such as "leader m0 was killed". */
  public String action() {
    String target = scheduled.role().name().toLowerCase(Locale.ROOT) + " " + members;
    return switch (scheduled.kind()) {
      case KILL, INSTALL -> target + " was killed";
      case ISOLATE, ISOLATE_INSTALL -> target + " was isolated";
      default -> scheduled.kind().flagName() + " hit " + members;
    };
  }

  /** Returns whether the fault took effect. */
  public boolean isEffective() {
    return !evidence.isEmpty();
  }

  /**
   * Returns the time from healing until all members were serving again, or -1 if recovery timed
   * out.
   */
  public long recoveryMillis() {
    return readyNanos == 0 ? -1 : (readyNanos - healedNanos) / 1_000_000;
  }
}
