package io.tidemark.it.chaosrun;

import io.tidemark.it.nemesis.FaultKind;
import io.tidemark.it.process.Product;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The command line.
 *
 * @param plan of the run
 * @param recheck a recording to judge again, instead of a run
 * @param soak whether to look at what members hold, which then are never ended
 * @param help whether only to say what there is
 */
record ChaosFlags(ChaosConfig plan, @Nullable Path recheck, boolean soak, boolean help) {
  static final String USAGE =
      """
      Usage: scripts/chaos [--minutes M] [--seed S] [--members 3|5] [--faults KIND,...] [--soak] [--out DIR]
             scripts/chaos --recheck FILE [--out DIR]

      Starts a cluster of real members with a proxy on every link, loads it with clients on all members
      (keys, transactions, watches, locks, leases, compactions, backups, changes of members), breaks it by
      a schedule that follows from the seed, heals it after each fault, and judges everything that the
      clients were told. A fault that did nothing fails the run, as does a cluster that isn't ready within
      30 s of healing.
      The last line is the verdict; the exit code is 0 only when it is PASSED.

        --minutes M      time for faults (2)
        --seed S         of the schedule and all clients (another one each time)
        --members N      3 or 5 (3)
        --faults KIND,.. of these kinds only: %s
        --soak           only faults that leave all processes alive; memory, threads, open files and disk
                         have to stay as they are (for half an hour and more)
        --out DIR        report.html, result.json, history.jsonl.gz and logs (target/chaos/seed-S)
        --recheck FILE   judges a history again; results go to its directory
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
        throw new IllegalArgumentException("a value is missing after " + parts[0]);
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
