package io.tidemark.tools.chaos;

import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The parsed command line of {@code scripts/chaos}.
 *
 * @param config the parameters of the run
 * @param recheck a recorded history to check instead of starting a run, or null
 * @param soak whether to check for resource leaks, using only faults that keep all processes alive
 * @param help whether to print the usage text and exit
 */
record ChaosFlags(ChaosConfig config, @Nullable Path recheck, boolean soak, boolean help) {
  static final String USAGE =
      """
      Usage: scripts/chaos [--minutes M] [--seed S] [--members 3|5] [--faults KIND,...] [--soak] [--out DIR]
             scripts/chaos --recheck FILE [--out DIR]

      Starts a cluster of member processes with a proxy on every peer link and runs workloads on
      all members (keys, transactions, watches, locks, leases, compactions, backups, membership
      changes). A nemesis injects faults on a schedule derived from the seed and heals each one.
      The recorded history is then checked for consistency violations. The run also fails if a
      fault has no effect, or if the cluster is not ready within 30 s of healing. The last line
      of output is the result; the exit code is 0 only if it is PASSED.

        --minutes M      how long to inject faults, in minutes (default: 2)
        --seed S         random seed of the fault schedule and all clients (default: random)
        --members N      cluster size, 3 or 5 (default: 3)
        --faults KIND,.. fault kinds to inject, from: %s
        --soak           inject only faults that keep all processes alive, and fail if memory,
                         threads, open files or disk usage grow (run for 30 minutes or more)
        --out DIR        directory for report.html, result.json, history.jsonl.gz and logs
                         (default: target/chaos/seed-S)
        --recheck FILE   check a recorded history again; results are written to its directory
      """
          .formatted(
              Arrays.stream(FaultKind.values())
                  .map(FaultKind::flagName)
                  .collect(Collectors.joining(" ")));

  static ChaosFlags parse(String[] arguments) {
    double minutes = 2;
    long seed = System.nanoTime() & 0xffff_ffffL;
    int members = 3;
    List<FaultKind> kinds = FaultKind.availableKinds();
    @Nullable Path out = null;
    @Nullable Path recheck = null;
    boolean soak = false;
    boolean help = false;
    for (int i = 0; i < arguments.length; i++) {
      String[] parts = arguments[i].split("=", 2);
      if (parts[0].equals("--help") || parts[0].equals("-h")) {
        help = true;
        continue;
      }
      if (parts[0].equals("--soak")) {
        soak = true;
        continue;
      }
      if (parts.length == 1 && ++i == arguments.length) {
        throw new IllegalArgumentException("missing value for " + parts[0]);
      }
      String value = parts.length == 2 ? parts[1] : arguments[i];
      switch (parts[0]) {
        case "--minutes" -> minutes = Double.parseDouble(value);
        case "--seed" -> seed = Long.parseLong(value);
        case "--members" -> members = Integer.parseInt(value);
        case "--faults" -> kinds = Arrays.stream(value.split(",", -1)).map(FaultKind::of).toList();
        case "--recheck" -> recheck = Path.of(value).toAbsolutePath();
        case "--out" -> out = Path.of(value);
        default -> throw new IllegalArgumentException("unknown option " + parts[0]);
      }
    }
    if (soak) {
      kinds = kinds.stream().filter(FaultKind::keepsProcessesAlive).toList();
    }
    Path directory = out != null ? out : defaultDirectory(recheck, seed);
    Duration duration = Duration.ofMillis((long) (minutes * 60_000));
    return new ChaosFlags(
        new ChaosConfig(
            duration,
            seed,
            members,
            kinds,
            Integer.MAX_VALUE,
            1_000,
            ChaosConfig.FULL_LOAD_THINK_TIME,
            directory),
        recheck,
        soak,
        help);
  }

  private static Path defaultDirectory(@Nullable Path recheck, long seed) {
    Path recordingDir = recheck == null ? null : recheck.getParent();
    return recordingDir != null
        ? recordingDir
        : Product.repositoryRoot().resolve("target/chaos/seed-" + seed);
  }
}
