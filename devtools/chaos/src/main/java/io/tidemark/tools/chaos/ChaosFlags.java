package io.tidemark.tools.chaos;

import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command line of {@code scripts/chaos}. Populated by picocli. */
@Command(
    name = "scripts/chaos",
    sortOptions = false,
    description =
        "Kills and isolates the leaders of a local cluster while clients write, watch, lock and renew"
            + " leases on all members. Then checks the recorded history, says how long writes"
            + " stopped, and draws the run. The last line of output is the result; the exit code"
            + " is 0 only if it is PASSED.")
final class ChaosFlags {
  @Option(names = "--minutes", description = "How long to inject faults (default: 1).")
  private double minutes = 1;

  @Option(
      names = "--seed",
      description = "Random seed of the fault schedule and all clients (default: random).")
  private long seed = System.nanoTime() & 0xffff_ffffL;

  @Option(names = "--members", description = "Cluster size, 3 or 5 (default: 3).")
  private int members = 3;

  @Option(
      names = "--read-replica",
      description = "Add a read replica whose links have an 80 ms round trip and 1 %% packet loss.")
  private boolean readReplica;

  @Option(
      names = "--faults",
      split = ",",
      paramLabel = "<kind>",
      completionCandidates = FaultNames.class,
      description =
          "Inject these faults into leaders and followers, under full load: all, or some of ${COMPLETION-CANDIDATES}.")
  private List<String> faults = List.of();

  @Option(
      names = "--soak",
      description =
          "Inject only faults that keep all processes alive, and fail if memory, threads, open"
              + " files or disk usage grow (run for 30 minutes or more).")
  boolean soak;

  @Option(
      names = "--out",
      paramLabel = "<directory>",
      description =
          "Directory for run.svg, result.json and logs (default: target/chaos/seed-<seed>).")
  private @Nullable Path out;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help.")
  boolean help;

  /** Returns whether the run injects every kind of fault that this machine supports. */
  boolean injectsAll() {
    return faults.isEmpty() ? soak : faults.equals(List.of("all"));
  }

  /**
   * Returns the parameters of the run.
   *
   * @throws IllegalArgumentException if a value is invalid
   */
  ChaosConfig config() {
    boolean demonstration = faults.isEmpty() && !soak;
    List<FaultKind> kinds;
    if (demonstration) {
      kinds = List.of(FaultKind.KILL, FaultKind.ISOLATE, FaultKind.ISOLATE_INSTALL);
    } else if (injectsAll()) {
      kinds =
          FaultKind.availableKinds().stream()
              .filter(kind -> !readReplica || kind != FaultKind.REPLACE)
              .toList();
    } else {
      kinds = faults.stream().map(FaultKind::of).toList();
    }
    return new ChaosConfig(
        Duration.ofMillis((long) (minutes * 60_000)),
        seed,
        members,
        readReplica,
        kinds.stream().filter(kind -> !soak || kind.keepsProcessesAlive()).toList(),
        Integer.MAX_VALUE,
        demonstration ? 50 : 1_000,
        ChaosConfig.FULL_LOAD_THINK_TIME,
        demonstration,
        out != null ? out : Product.repositoryRoot().resolve("target/chaos/seed-" + seed));
  }

  static final class FaultNames implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Arrays.stream(FaultKind.values()).map(FaultKind::flagName).iterator();
    }
  }
}
