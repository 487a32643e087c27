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
        "Starts a cluster of member processes with a proxy on every peer link and runs workloads on"
            + " all members (keys, transactions, watches, locks, leases, compactions, backups,"
            + " membership changes). A nemesis injects faults on a schedule derived from the seed"
            + " and heals each one. The recorded history is then checked for consistency"
            + " violations. The run also fails if a fault has no effect, or if the cluster is not"
            + " ready within 3 min of healing. The last line of output is the result; the exit code"
            + " is 0 only if it is PASSED.")
final class ChaosFlags {
  @Option(names = "--minutes", description = "How long to inject faults (default: 2).")
  private double minutes = 2;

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
      description = "Fault kinds to inject, from: ${COMPLETION-CANDIDATES}.")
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
      description = "Directory for result.json and logs (default: target/chaos/seed-<seed>).")
  private @Nullable Path out;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help.")
  boolean help;

  /**
   * Returns the parameters of the run.
   *
   * @throws IllegalArgumentException if a value is invalid
   */
  ChaosConfig config() {
    List<FaultKind> kinds =
        faults.isEmpty()
            ? FaultKind.availableKinds().stream()
                .filter(kind -> !readReplica || kind != FaultKind.REPLACE)
                .toList()
            : faults.stream().map(FaultKind::of).toList();
    return new ChaosConfig(
        Duration.ofMillis((long) (minutes * 60_000)),
        seed,
        members,
        readReplica,
        kinds.stream().filter(kind -> !soak || kind.keepsProcessesAlive()).toList(),
        Integer.MAX_VALUE,
        1_000,
        ChaosConfig.FULL_LOAD_THINK_TIME,
        out != null ? out : Product.repositoryRoot().resolve("target/chaos/seed-" + seed));
  }

  static final class FaultNames implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Arrays.stream(FaultKind.values()).map(FaultKind::flagName).iterator();
    }
  }
}
