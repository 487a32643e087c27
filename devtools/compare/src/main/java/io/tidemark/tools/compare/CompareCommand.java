package io.tidemark.tools.compare;

import io.tidemark.tools.process.Directories;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code compare} command, which benchmarks Tidemark against etcd on the local machine. */
@Command(
    name = "compare",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Benchmark etcd and Tidemark in interleaved pairs of runs.",
      "The flags from --throughput to --cpu-limits select parts. Without them, all parts run."
    })
final class CompareCommand implements Callable<Integer> {
  private static final int MAX_MEMBERS = 9;
  private static final int MIN_MILLICORES = 10; // The kernel takes no smaller quota.
  private static final int MILLION = 1_000_000;
  private static final long QUOTA_BYTES = 8L << 30;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(names = "--throughput", description = "Saturate a cluster, and then a single member.")
  private boolean throughput;

  @Option(
      names = "--scale",
      split = ",",
      paramLabel = "OBJECTS",
      description =
          "Fill one member with this many objects of 2 KiB, a multiple of 1000, and measure its"
              + " memory, a page of a list and a restart.")
  private List<Integer> scale = List.of();

  @Option(
      names = "--sites",
      split = ",",
      paramLabel = "SITE",
      description =
          "Measure puts and the join of a learner in these simulated deployments: zones, regions,"
              + " mutual_tls. The first two need strace.")
  private List<Site> sites = List.of();

  @Option(
      names = "--api",
      description =
          "Measure lists and bulk operations on one member, and check that the responses of both"
              + " systems are the same.")
  private boolean api;

  @Option(names = "--watch", description = "Measure watchers on a follower.")
  private boolean watch;

  @Option(
      names = "--recovery",
      description = "Measure a light load, a crash of the leader and a rolling restart.")
  private boolean recovery;

  @Option(
      names = "--standby",
      paramLabel = "OBJECTS",
      description = "Measure a standby of an etcd that holds this many objects of 2 KiB.")
  private int standbyObjects;

  @Option(
      names = "--quotas",
      paramLabel = "OBJECTS",
      description = "Measure puts with 1,000 quotas, and a new quota on this many objects.")
  private int quotaObjects;

  @Option(
      names = "--cpu-limits",
      split = ",",
      paramLabel = "MILLICORES",
      description =
          "Measure the first three minutes of a cluster whose members each have this CPU limit."
              + " Needs permission to create cgroups.")
  private List<Integer> cpuLimits = List.of();

  @Option(
      names = "--pairs",
      defaultValue = "3",
      description = "Number of runs of each system per row (default: ${DEFAULT-VALUE}).")
  private int pairs;

  @Option(
      names = "--duration",
      defaultValue = "4s",
      description = "Time of each run (default: ${DEFAULT-VALUE}).")
  private Duration duration = Duration.ZERO;

  @Option(
      names = "--jit-warmup",
      defaultValue = "150s",
      description = "Longest time of Tidemark's warm-up with a load (default: ${DEFAULT-VALUE}).")
  private Duration jitWarmup = Duration.ZERO;

  @Option(
      names = "--members",
      defaultValue = "3",
      description = "Members per cluster, from 3 to 9 (default: ${DEFAULT-VALUE}).")
  private int members;

  @Option(
      names = "--objects",
      defaultValue = "100000",
      description = "Objects of 2 KiB for --api, a multiple of 1000 (default: ${DEFAULT-VALUE}).")
  private int objects;

  @Option(names = "--etcd-only", description = "Measure only etcd.")
  private boolean etcdOnly;

  @Option(names = "--tidemark-only", description = "Measure only Tidemark.")
  private boolean tidemarkOnly;

  @Option(names = "--etcd", description = "Path to the etcd executable.")
  private String etcd = "etcd";

  @Option(names = "--tidemark", description = "Path to the Tidemark executable.")
  private String tidemark = "tidemark";

  @Option(names = "--benchmark", description = "Path to etcd's benchmark tool.")
  private String benchmark = "benchmark";

  @Option(names = "--compareload", description = "Path to the client of the other loads.")
  private String compareload = "compareload";

  @Option(
      names = "--dir",
      description =
          "Parent of the data directories; must not be on tmpfs (default: a temporary"
              + " directory).")
  private @Nullable Path parent;

  @Option(names = "--keep", description = "Keep the logs of the members.")
  private boolean keep;

  @Option(names = "--out", description = "Write the value of every run to this file as JSON.")
  private @Nullable Path out;

  @Parameters(
      paramLabel = "MEMBER FLAGS",
      description =
          "After --: extra flags for the members of both clusters, such as"
              + " --election-timeout=3000.")
  private List<String> memberFlags = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    checkFlags();
    PrintWriter err = spec.commandLine().getErr();
    boolean everything = selectsNoPart();
    if (everything) {
      selectAllParts();
    }
    String conditions = describeConditions();
    Path directory =
        parent == null
            ? Files.createTempDirectory("tidemark-compare-")
            : Files.createTempDirectory(Files.createDirectories(parent), "compare-");
    Results results = new Results(err);
    boolean succeeded = false;
    try {
      requireDisk(directory);
      run(newComparison(directory, results), everything);
      succeeded = true;
    } finally {
      if (keep || !succeeded) {
        err.println("the logs are in " + directory);
        err.flush();
      } else {
        Directories.deleteRecursively(directory);
      }
      // A comparison that has failed still reports its earlier parts.
      report(conditions, results);
    }
    return 0;
  }

  private void checkFlags() {
    require(pairs > 0, "--pairs must be above 0");
    require(!etcdOnly || !tidemarkOnly, "--etcd-only and --tidemark-only are mutually exclusive");
    require(members >= 3 && members <= MAX_MEMBERS, "--members must be from 3 to " + MAX_MEMBERS);
    require(
        cpuLimits.stream().allMatch(millicores -> millicores >= MIN_MILLICORES),
        "--cpu-limits must be at least " + MIN_MILLICORES);
    require(
        Stream.concat(scale.stream(), Stream.of(objects)).allMatch(n -> n > 0 && n % 1000 == 0),
        "--objects and --scale must be positive multiples of 1000");
    require(
        Stream.of(standbyObjects, quotaObjects).allMatch(n -> n >= 0 && n % 1000 == 0),
        "--standby and --quotas must be multiples of 1000");
  }

  private void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }

  private boolean selectsNoPart() {
    return !(throughput || api || watch || recovery || standbyObjects > 0 || quotaObjects > 0)
        && Stream.of(scale, sites, cpuLimits).allMatch(List::isEmpty);
  }

  private void selectAllParts() {
    throughput = true;
    scale = List.of(10_000, 100_000, 500_000, MILLION);
    sites = List.of(Site.values());
    api = true;
    watch = true;
    recovery = true;
    standbyObjects = MILLION;
    quotaObjects = MILLION;
    cpuLimits = List.of(500, 250);
  }

  private static void requireDisk(Path directory) throws IOException {
    String type = Files.getFileStore(directory).type();
    if (type.equals("tmpfs") || type.equals("ramfs")) {
      throw new BenchException(
          "%s is on an in-memory file system (%s); use --dir to choose a directory on disk"
              .formatted(directory, type));
    }
  }

  private Comparison newComparison(Path directory, Results results) {
    List<String> flags = new ArrayList<>(List.of("--quota-backend-bytes=" + QUOTA_BYTES));
    flags.addAll(memberFlags);
    return new Comparison(
        systems(),
        directory,
        new BenchClusterConfig(members, flags),
        new Comparison.Schedule(pairs, duration, jitWarmup),
        new EtcdBenchmark(benchmark),
        compareload,
        results);
  }

  private List<SystemUnderTest> systems() {
    return Stream.of(
            new SystemUnderTest(SystemUnderTest.ETCD, etcd),
            new SystemUnderTest(SystemUnderTest.TIDEMARK, tidemark))
        .filter(each -> each.isEtcd() ? !tidemarkOnly : !etcdOnly)
        .toList();
  }

  private void run(Comparison comparison, boolean everything)
      throws IOException, InterruptedException {
    PrintWriter err = spec.commandLine().getErr();
    if (throughput) {
      new ThroughputRunner(comparison, comparison.config()).run();
      new ThroughputRunner(comparison, comparison.config().withMembers(1)).run();
    }
    new ScaleRunner(comparison).run(scale);
    for (Site site : sites) {
      new SiteRunner(comparison, site).run();
    }
    if (api) {
      new ApiRunner(comparison, objects).run();
    }
    if (watch) {
      new WatchRunner(comparison).run();
    }
    if (recovery) {
      new RecoveryRunner(comparison, err).run();
    }
    if (standbyObjects > 0 && !etcdOnly) {
      new StandbyRunner(comparison, standbyObjects).run();
      new SourceImpactRunner(comparison).run();
    }
    if (quotaObjects > 0 && !etcdOnly) {
      new QuotaRunner(comparison, quotaObjects).run();
    }
    try {
      for (int millicores : cpuLimits) {
        new CpuLimitRunner(comparison, millicores).run();
      }
    } catch (IOException e) {
      if (!everything) {
        throw e;
      }
      err.println("the tables of CPU limits are left out: " + e);
    }
  }

  private String describeConditions() {
    return String.format(
        Locale.ROOT,
        "%s (JDK %d), %s. Members and client share %d cores and one disk. Pairs of runs per row: %d.%s",
        systems().stream().map(SystemUnderTest::version).collect(Collectors.joining(" and ")),
        Runtime.version().feature(),
        LocalDate.now(ZoneOffset.UTC),
        Runtime.getRuntime().availableProcessors(),
        pairs,
        memberFlags.isEmpty() ? "" : " Flags: " + String.join(" ", memberFlags));
  }

  private void report(String conditions, Results results) throws IOException {
    PrintWriter stdout = spec.commandLine().getOut();
    stdout.println(conditions + "\n");
    stdout.print(results.toMarkdown());
    stdout.flush();
    if (out != null) {
      Files.createDirectories(out.toAbsolutePath().resolveSibling("."));
      Files.writeString(out, results.toJson(conditions) + "\n");
    }
  }
}
