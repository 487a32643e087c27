package io.tidemark.tools.chaos.nemesis;

import java.time.Duration;
import java.util.Locale;

/**
 * An entry of a {@link FaultSchedule}.
 *
 * @param number the position in the schedule, starting at 1
 * @param kind the kind of fault
 * @param role the Raft role of the target at the time of injection
 * @param duration how long the fault lasts
 * @param seed the seed for the fault's remaining random choices
 */
public record ScheduledFault(int number, FaultKind kind, Role role, Duration duration, long seed) {
  /** Selects the target of a fault. */
  public enum Role {
    /** The current leader. */
    LEADER,
    /** A random follower. */
    FOLLOWER
  }

  /** Returns a copy that targets the leader. */
  public ScheduledFault againstLeader() {
    return new ScheduledFault(number, kind, Role.LEADER, duration, seed);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%3d %-15s %-8s %.1f s",
        number,
        kind.flagName(),
        role.name().toLowerCase(Locale.ROOT),
        duration.toMillis() / 1000.0);
  }
}
