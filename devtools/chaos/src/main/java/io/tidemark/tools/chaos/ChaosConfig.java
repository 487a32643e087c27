package io.tidemark.tools.chaos;

import io.tidemark.tools.chaos.nemesis.FaultKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The parameters of a chaos run.
 *
 * @param duration how long faults are injected; the workload and the checkers run somewhat longer
 * @param seed the random seed of the fault schedule and of all clients
 * @param members the number of voters, 3 or 5
 * @param readReplica whether the cluster also has a read replica in a distant site
 * @param kinds the fault kinds to choose from
 * @param maxFaults the number of faults after which the run ends early
 * @param writesBetweenFaults the number of acknowledged writes to wait for before each fault
 * @param thinkTime the mean pause of a key-value client between two requests
 * @param demonstration whether every fault hits the leader, every kind is injected even if that
 *     exceeds the duration, and the clients slow down when the cluster does
 * @param directory the directory for member logs and results; created if missing
 */
public record ChaosConfig(
    Duration duration,
    long seed,
    int members,
    boolean readReplica,
    List<FaultKind> kinds,
    int maxFaults,
    int writesBetweenFaults,
    Duration thinkTime,
    boolean demonstration,
    Path directory) {
  /**
   * The mean pause between a client's requests in a run that does not share the machine with other
   * tests.
   */
  public static final Duration FULL_LOAD_THINK_TIME = Duration.ofMillis(8);

  public ChaosConfig {
    kinds = List.copyOf(kinds);
    if (members != 3 && members != 5) {
      throw new IllegalArgumentException("members must be 3 or 5, not " + members);
    }
    if (readReplica && kinds.contains(FaultKind.REPLACE)) {
      throw new IllegalArgumentException("the fault replace supports no read replica; use wipe");
    }
  }

  /**
   * Returns the flags for every member. More than three compete for CPU on a two-core machine, so
   * they get a longer election timeout.
   */
  List<String> memberFlags() {
    List<String> flags = new ArrayList<>(List.of("--snapshot-count=300"));
    if (members == 5 || readReplica) {
      flags.add("--election-timeout=2000");
    }
    if (kinds.contains(FaultKind.WIPE)) {
      flags.add("--autopilot");
    }
    return flags;
  }
}
