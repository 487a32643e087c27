package io.tidemark.it.chaosrun;

import io.tidemark.it.nemesis.FaultKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * What a run is to be.
 *
 * @param duration for faults; load and judgement take a little longer
 * @param seed of the schedule and all clients
 * @param members 3 or 5
 * @param kinds the faults to choose from
 * @param maxFaults ends the run early after so many
 * @param writesBetweenFaults acknowledged changes before each fault
 * @param thinkTime the mean pause of a key-value client between two requests
 * @param directory for members' files and results; made if missing
 */
public record ChaosConfig(
    Duration duration,
    long seed,
    int members,
    List<FaultKind> kinds,
    int maxFaults,
    int writesBetweenFaults,
    Duration thinkTime,
    Path directory) {
  /** The think time of a run that has the machine to itself. */
  public static final Duration FULL_LOAD_THINK_TIME = Duration.ofMillis(8);

  public ChaosConfig {
    kinds = List.copyOf(kinds);
    if (members != 3 && members != 5) {
      throw new IllegalArgumentException("members must be 3 or 5, not " + members);
    }
  }

  /** Flags of every member. Two cores are few for five members: they get a longer election. */
  List<String> memberFlags() {
    return members == 3
        ? List.of("--snapshot-count=300")
        : List.of("--snapshot-count=300", "--election-timeout=2000");
  }
}
