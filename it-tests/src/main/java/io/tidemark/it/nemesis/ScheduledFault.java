package io.tidemark.it.nemesis;

import java.time.Duration;
import java.util.Locale;

/**
 * One fault of a schedule.
 *
 * @param number from 1
 * @param kind what
 * @param role on whom, as the cluster stands then
 * @param duration how long it lasts
 * @param seed of everything else that the fault decides
 */
public record ScheduledFault(int number, FaultKind kind, Role role, Duration duration, long seed) {
  /** Whom a fault is for. */
  public enum Role {
    /** Whoever leads. */
    LEADER,
    /** One of those who don't. */
    FOLLOWER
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
