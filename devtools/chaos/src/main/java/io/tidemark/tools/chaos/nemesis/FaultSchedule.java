package io.tidemark.tools.chaos.nemesis;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;

/**
 * Generates an infinite, deterministic sequence of faults from a seed, like a Jepsen nemesis
 * generator. Each round contains every kind once, in shuffled order.
 *
 * <p>Not thread-safe.
 */
public final class FaultSchedule {
  private static final int MIN_DURATION_MILLIS = 2_000;
  private static final int DURATION_JITTER_MILLIS = 4_000;

  private final List<FaultKind> kinds;
  private final Random random;
  private final Deque<FaultKind> round = new ArrayDeque<>();
  private int number;

  /**
   * Creates a schedule.
   *
   * @param kinds the kinds to choose from; must not be empty
   */
  public FaultSchedule(List<FaultKind> kinds, long seed) {
    if (kinds.isEmpty()) {
      throw new IllegalArgumentException("at least one fault kind is required");
    }
    this.kinds = List.copyOf(kinds);
    this.random = new Random(seed);
  }

  /** Returns the next fault. */
  public ScheduledFault next() {
    if (round.isEmpty()) {
      List<FaultKind> order = new ArrayList<>(kinds);
      Collections.shuffle(order, random);
      round.addAll(order);
    }
    number++;
    ScheduledFault.Role role =
        random.nextInt(3) < 2 ? ScheduledFault.Role.LEADER : ScheduledFault.Role.FOLLOWER;
    Duration duration =
        Duration.ofMillis(MIN_DURATION_MILLIS + random.nextInt(DURATION_JITTER_MILLIS));
    return new ScheduledFault(number, round.removeFirst(), role, duration, random.nextLong());
  }
}
