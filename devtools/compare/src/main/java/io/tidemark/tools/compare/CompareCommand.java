package io.tidemark.tools.compare;

import io.tidemark.tools.bench.DurationConverter;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.ReportJson;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import io.tidemark.tools.process.Directories;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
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
    description = "Benchmark an etcd cluster and a Tidemark cluster in interleaved pairs of runs.")
final class CompareCommand implements Callable<Integer> {
  private static final int MAX_MEMBERS = 9;
  private static final int MIN_MILLICORES = 10; // The kernel takes no smaller quota.

  private static final List<Integer> DEFAULT_CPU_LIMITS = List.of(250, 500);
  private static final long QUOTA_BYTES = 8L << 30;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--pairs",
      defaultValue = "3",
      description = "Number of etcd/Tidemark run pairs per row (default: ${DEFAULT-VALUE}).")
  private int pairs;

  @Option(
      names = "--duration",
      defaultValue = "3s",
      converter = DurationConverter.class,
      description = "Measurement time of each run (default: ${DEFAULT-VALUE}).")
  private Duration duration = Duration.ZERO;

  @Option(
      names = "--warmup",
      defaultValue = "500ms",
      converter = DurationConverter.class,
      description =
          "Warm-up time before each run; tidemark-bench rows only (default:"
              + " ${DEFAULT-VALUE}).")
  private Duration warmup = Duration.ZERO;

  @Option(
      names = "--jit-warmup",
      defaultValue = "36s",
      converter = DurationConverter.class,
      description =
          "JIT warm-up time per row for Tidemark, and once for the client before the first new"
              + " cluster (default: ${DEFAULT-VALUE}).")
  private Duration jitWarmup = Duration.ZERO;

  @Option(
      names = "--fresh-pairs",
      defaultValue = "3",
      description =
          "--pairs for the rows that start a new cluster for every run (default: ${DEFAULT-VALUE}).")
  private int freshPairs;

  @Option(
      names = "--fresh-duration",
      converter = DurationConverter.class,
      description = "--duration for those rows (default: 15s for steady, otherwise 10s).")
  private @Nullable Duration freshDuration;

  @Option(
      names = "--fresh-warmup",
      converter = DurationConverter.class,
      description =
          "Time under load before those rows are measured (default: 50s for steady and kubernetes-*,"
              + " 10s for put-1mb-16, 0s for cold-*).")
  private @Nullable Duration freshWarmup;

  @Option(
      names = "--routing",
      split = ",",
      defaultValue = "leader",
      description =
          "Members that receive the requests: leader, follower, spread, or a comma-separated"
              + " list (default: ${DEFAULT-VALUE}).")
  private List<Routing> routings = List.of();

  @Option(
      names = "--rows",
      split = ",",
      description =
          "Rows to measure instead of the tables of docs/performance/index.md. A suffix, as in"
              + " put-1@follower, overrides --routing.")
  private List<String> caseNames = List.of();

  @Option(
      names = "--cpu-limits",
      split = ",",
      paramLabel = "MILLICORES",
      description =
          "Instead of the rows, measure the first three minutes of a cluster whose members each have this CPU"
              + " limit. Needs permission to create cgroups.")
  private List<Integer> cpuLimits = List.of();

  @Option(
      names = "--api",
      description =
          "Instead of the rows, measure lists and bulk operations on one member of each system, and"
              + " check that their responses are the same. --pairs and --duration apply.")
  private boolean api;

  @Option(
      names = "--sites",
      split = ",",
      paramLabel = "SITE",
      description =
          "Instead of the rows, measure puts and the join of a learner in these simulated"
              + " deployments: zones, regions, mutual_tls. The first two need strace.")
  private List<Site> sites = List.of();

  @Option(
      names = "--objects",
      defaultValue = "100000",
      description = "Objects of 2 KiB for --api, a multiple of 1000 (default: ${DEFAULT-VALUE}).")
  private int objects;

  @Option(
      names = "--large-data",
      paramLabel = "SIZE",
      description =
          "Instead of the rows, load this much live data, such as 15GB or 500MB, into members with 2 GiB of"
              + " memory each, then compact and replace a member. Loads less if the disk is short.")
  private @Nullable String largeData;

  @Option(
      names = "--list",
      description = "Print the names of all rows, or of those in --rows, and exit.")
  private boolean list;

  @Option(
      names = "--members",
      defaultValue = "3",
      description = "Members per cluster, at most 9 (default: ${DEFAULT-VALUE}).")
  private int members;

  @Option(
      names = "--recovery-pairs",
      description =
          "Measure this many pairs of runs with a light load, a killed leader and a rolling restart.")
  private int recoveryPairs;

  @Option(names = "--watch-pairs", description = "Like --recovery-pairs, for the watch tables.")
  private int watchPairs;

  @Option(
      names = "--go-client",
      defaultValue = ".tools/etcd-3.7/compareload",
      description = "Path to the client of those runs (default: ${DEFAULT-VALUE}).")
  private String goClient = "";

  @Option(names = "--etcd-only", description = "Measure only etcd.")
  private boolean etcdOnly;

  @Option(names = "--tidemark-only", description = "Measure only Tidemark.")
  private boolean tidemarkOnly;

  @Option(
      names = "--value-bytes",
      defaultValue = "256",
      description = "Value size in bytes (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--key-space",
      defaultValue = "10000",
      description = "Number of distinct keys (default: ${DEFAULT-VALUE}).")
  private int keySpace;

  @Option(
      names = "--rate",
      defaultValue = "500",
      description =
          "Puts per second for the watch-latency rows and for background puts (default:"
              + " ${DEFAULT-VALUE}).")
  private int rate;

  @Option(
      names = "--benchmark",
      defaultValue = ".tools/etcd-3.7/benchmark",
      description = "Path to etcd's benchmark tool (default: ${DEFAULT-VALUE}).")
  private String benchmark = "";

  @Option(
      names = "--etcd",
      defaultValue = ".tools/etcd-3.7/etcd",
      description = "Path to the etcd executable (default: ${DEFAULT-VALUE}).")
  private String etcd = "";

  @Option(
      names = "--tidemark",
      defaultValue = "scripts/tidemark",
      description = "Path to the Tidemark executable (default: ${DEFAULT-VALUE}).")
  private String tidemark = "";

  @Option(
      names = "--dir",
      description =
          "Parent of the data directories; must not be on tmpfs (default: a temporary"
              + " directory).")
  private @Nullable Path parent;

  @Option(
      names = "--keep",
      description = "Keep all logs, and the data of the long-running clusters.")
  private boolean keep;

  @Option(names = "--out", description = "Write the results to this file as JSON.")
  private @Nullable Path out;

  @Option(
      names = "--markdown",
      description = "Write the results to this file as Markdown, with additional details.")
  private @Nullable Path markdown;

  @Parameters(
      paramLabel = "MEMBER FLAGS",
      description =
          "After --: extra flags for the members of both clusters, such as"
              + " --election-timeout=3000.")
  private List<String> memberFlags = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<BenchCase> cases = selectCases();
    long largeDataBytes = largeDataBytes();
    checkSelection();
    PrintWriter stdout = spec.commandLine().getOut();
    if (list) {
      cases.forEach(benchCase -> stdout.println(benchCase.title()));
      stdout.flush();
      return 0;
    }
    Path directory =
        parent == null
            ? Files.createTempDirectory("tidemark-compare-")
            : Files.createTempDirectory(Files.createDirectories(parent), "compare-");
    boolean succeeded = false;
    try {
      requireDisk(directory);
      if (largeDataBytes > 0) {
        measureLargeData(largeDataBytes, directory, stdout);
      } else if (api) {
        measureApi(directory, stdout);
      } else if (!sites.isEmpty()) {
        measureSites(directory, stdout);
      } else if (!cpuLimits.isEmpty()) {
        measureCpuLimits(directory, stdout);
      } else if (measuresEverything()) {
        measureEverything(directory, stdout);
      } else {
        measure(cases, directory, stdout);
      }
      succeeded = true;
    } finally {
      if (keep || !succeeded) {
        spec.commandLine().getErr().println("data and logs are in " + directory);
        spec.commandLine().getErr().flush();
      } else {
        Directories.deleteRecursively(directory);
      }
    }
    return 0;
  }

  private List<BenchCase> selectCases() {
    List<String> names = caseNames;
    if (list && names.isEmpty()) {
      names = BenchCase.all(Routing.LEADER, rate).stream().map(BenchCase::name).toList();
    }
    List<BenchCase> cases = new ArrayList<>();
    for (String name : names) {
      List<BenchCase> matching =
          Arrays.stream(Routing.values())
              .flatMap(each -> BenchCase.all(each, rate).stream())
              .filter(
                  benchCase ->
                      benchCase.fullName().equals(name)
                          || (benchCase.name().equals(name)
                              && routings.contains(benchCase.routing())))
              .toList();
      if (matching.isEmpty()) {
        throw new ParameterException(spec.commandLine(), "no such row: " + name + "; see --list");
      }
      cases.addAll(matching);
    }
    if (pairs < 1 || freshPairs < 1 || jitWarmup.isZero() || Duration.ZERO.equals(freshDuration)) {
      throw new ParameterException(
          spec.commandLine(),
          "--pairs, --fresh-pairs, --jit-warmup and --fresh-duration must be above 0");
    }
    if (etcdOnly && tidemarkOnly) {
      throw new ParameterException(
          spec.commandLine(), "--etcd-only and --tidemark-only are mutually exclusive");
    }
    boolean needsFollowers =
        measuresEverything() || recoveryPairs + watchPairs > 0 || !sites.isEmpty();
    if (members < 1 || members > MAX_MEMBERS || (needsFollowers && members < 3)) {
      throw new ParameterException(
          spec.commandLine(),
          "--members must be 1 to 9, and at least 3 unless only --rows or --cpu-limits are measured");
    }
    return cases;
  }

  /** Returns the size given with {@code --large-data}, or 0 without that flag. */
  private long largeDataBytes() {
    if (largeData == null) {
      return 0;
    }
    if (!largeData.matches("[1-9][0-9]{0,2}[MG]B") || members < 3) {
      throw new ParameterException(
          spec.commandLine(),
          "--large-data needs a size from 1MB to 999GB, and at least 3 members");
    }
    return Long.parseLong(largeData.substring(0, largeData.length() - 2))
        * (largeData.endsWith("GB") ? 1_000_000_000 : 1_000_000);
  }

  private void checkSelection() {
    if (selections() > 1) {
      throw new ParameterException(
          spec.commandLine(),
          "--api, --sites, --cpu-limits and --large-data cannot be combined with another flag that selects rows");
    }
    if (cpuLimits.stream().anyMatch(millicores -> millicores < MIN_MILLICORES)) {
      throw new ParameterException(
          spec.commandLine(), "--cpu-limits must be at least " + MIN_MILLICORES);
    }
    if (objects < 1 || objects % 1000 != 0) {
      throw new ParameterException(
          spec.commandLine(), "--objects must be a positive multiple of 1000");
    }
  }

  private long selections() {
    boolean rows = !caseNames.isEmpty() || recoveryPairs + watchPairs > 0;
    return Stream.of(rows, api, !sites.isEmpty(), !cpuLimits.isEmpty(), largeData != null)
        .filter(each -> each)
        .count();
  }

  private boolean measuresEverything() {
    return selections() == 0;
  }

  private static void requireDisk(Path directory) throws IOException {
    String type = Files.getFileStore(directory).type();
    if (type.equals("tmpfs") || type.equals("ramfs")) {
      throw new BenchException(
          directory
              + " is on an in-memory file system ("
              + type
              + "); use --dir to choose a directory on disk");
    }
  }

  private List<SystemUnderTest> systems() {
    return Stream.of(
            new SystemUnderTest(SystemUnderTest.ETCD, etcd),
            new SystemUnderTest(SystemUnderTest.TIDEMARK, tidemark))
        .filter(each -> each.isEtcd() ? !tidemarkOnly : !etcdOnly)
        .toList();
  }

  private BenchClusterConfig clusterConfig(long quotaBytes) {
    List<String> flags = new ArrayList<>(List.of("--quota-backend-bytes=" + quotaBytes));
    flags.addAll(memberFlags);
    return new BenchClusterConfig(members, flags);
  }

  private void measure(List<BenchCase> cases, Path directory, PrintWriter stdout)
      throws IOException, InterruptedException {
    String conditions = describeSetup() + (cases.isEmpty() ? "" : describeMethod());
    BenchClusterConfig config = clusterConfig(QUOTA_BYTES);
    PrintWriter progress = spec.commandLine().getErr();
    try (ComparisonRunner runner = newRunner(directory, config)) {
      List<BenchCaseResult> results = new ArrayList<>();
      List<BenchCase> warmCases = new ArrayList<>();
      // Fresh clusters run first, so that they have the machine to themselves.
      for (BenchCase benchCase : cases) {
        BenchPhases defaults = benchCase.freshPhases();
        if (defaults == null) {
          warmCases.add(benchCase);
          continue;
        }
        if (results.isEmpty()) {
          runner.warmUpClient(benchCase, jitWarmup);
        }
        results.add(runner.runFresh(benchCase, freshPairs, freshPhases(defaults)));
        // Saves after every row, so that an aborted comparison leaves partial results.
        save(new ComparisonReport(conditions, results, List.of(), List.of()));
      }
      List<RecoveryResult> recoveries =
          new RecoveryRunner(goClient, directory, config, progress).run(systems(), recoveryPairs);
      List<WatchBenchResult> watches =
          new WatchBenchRunner(goClient, directory, config, progress)
              .run(systems(), watchPairs, jitWarmup);
      if (!warmCases.isEmpty()) {
        runner.startClusters();
      }
      runner.warmUp(warmCases, jitWarmup);
      for (BenchCase benchCase : warmCases) {
        results.add(runner.run(benchCase, pairs, BenchPhases.of(warmup, duration)));
        save(new ComparisonReport(conditions, results, recoveries, watches));
      }
      ComparisonReport report = new ComparisonReport(conditions, results, recoveries, watches);
      save(report);
      stdout.print(report.summary());
      stdout.flush();
    }
  }

  private ComparisonRunner newRunner(Path directory, BenchClusterConfig config) {
    return new ComparisonRunner(
        systems(),
        directory,
        config,
        new BenchKeySpace("bench/", keySpace, valueBytes, 1),
        BenchPhases.of(warmup, duration),
        new EtcdBenchmarkRunner(benchmark, directory),
        spec.commandLine().getErr());
  }

  private void measureEverything(Path directory, PrintWriter stdout)
      throws IOException, InterruptedException {
    BenchClusterConfig config = clusterConfig(QUOTA_BYTES);
    PrintWriter progress = spec.commandLine().getErr();
    List<CpuLimitRunner.Result> limited = List.of();
    try {
      limited =
          new CpuLimitRunner(goClient, directory, config, progress)
              .run(systems(), DEFAULT_CPU_LIMITS);
    } catch (IOException e) {
      progress.println("the tables of CPU limits are left out: " + e);
    }
    FullComparison results =
        new FullComparison(
            describeSetup() + "Each row is %d interleaved pairs of runs.".formatted(pairs),
            measureThroughput(directory, config),
            measureThroughput(directory, new BenchClusterConfig(1, config.flags())),
            new WatchBenchRunner(goClient, directory, config, progress)
                .run(systems(), pairs, jitWarmup),
            new RecoveryRunner(goClient, directory, config, progress).run(systems(), pairs),
            runApi(directory),
            runSites(List.of(Site.values()), directory),
            limited);
    publish(stdout, results.toMarkdown(), results.toJson(memberFlags));
  }

  private Map<String, BenchCaseResult> measureThroughput(Path directory, BenchClusterConfig config)
      throws IOException, InterruptedException {
    try (ComparisonRunner runner = newRunner(directory, config)) {
      return FullComparison.measureThroughput(runner, pairs, jitWarmup);
    }
  }

  private void measureCpuLimits(Path directory, PrintWriter stdout)
      throws IOException, InterruptedException {
    List<CpuLimitRunner.Result> runs =
        new CpuLimitRunner(
                goClient, directory, clusterConfig(QUOTA_BYTES), spec.commandLine().getErr())
            .run(systems(), cpuLimits);
    List<Map<String, Object>> rows = runs.stream().map(CpuLimitRunner.Result::toJson).toList();
    publish(
        stdout,
        describeSetup() + "\n" + CpuLimitRunner.toTables(runs),
        Map.of("conditions", describeSetup(), "member_flags", memberFlags, "cpu_limits", rows));
  }

  private List<SiteBenchResult> runSites(List<Site> selected, Path directory)
      throws IOException, InterruptedException {
    return new SiteBenchRunner(
            new EtcdBenchmarkRunner(benchmark, directory),
            directory,
            clusterConfig(QUOTA_BYTES),
            duration,
            jitWarmup,
            spec.commandLine().getErr())
        .run(systems(), selected, pairs);
  }

  private void measureSites(Path directory, PrintWriter stdout)
      throws IOException, InterruptedException {
    List<SiteBenchResult> runs = runSites(sites, directory);
    List<Map<String, Object>> rows = runs.stream().map(SiteBenchResult::toJson).toList();
    publish(
        stdout,
        describeSetup() + "\n" + SiteBenchResult.toTables(runs),
        Map.of("conditions", describeSetup(), "member_flags", memberFlags, "sites", rows));
  }

  private List<ApiBenchResult> runApi(Path directory) throws IOException, InterruptedException {
    List<String> flags = clusterConfig(QUOTA_BYTES).flags();
    return new ApiBenchRunner(
            goClient, directory, flags, objects, duration, spec.commandLine().getErr())
        .run(systems(), pairs);
  }

  private void measureApi(Path directory, PrintWriter stdout)
      throws IOException, InterruptedException {
    String conditions =
        String.format(
            Locale.ROOT,
            "%s: one member each, with %,d objects of 2 KiB. Tidemark has a memory budget of 1 GiB."
                + " Members and client share %d cores and one disk.%nEach row is %d interleaved pairs of runs.",
            describeVersions(),
            objects,
            Runtime.getRuntime().availableProcessors(),
            pairs);
    List<ApiBenchResult> runs = runApi(directory);
    List<Map<String, Object>> rows = runs.stream().map(ApiBenchResult::toJson).toList();
    publish(
        stdout,
        conditions + "\n\n" + ApiBenchResult.toTable(runs),
        Map.of("conditions", conditions, "member_flags", memberFlags, "api", rows));
  }

  private void publish(PrintWriter stdout, String tables, Map<String, Object> json)
      throws IOException {
    stdout.print(tables);
    stdout.flush();
    save(tables, json);
  }

  private BenchPhases freshPhases(BenchPhases defaults) {
    return BenchPhases.of(
        Objects.requireNonNullElse(freshWarmup, defaults.warmup()),
        Objects.requireNonNullElse(freshDuration, defaults.measured()));
  }

  private void measureLargeData(long bytes, Path directory, PrintWriter stdout)
      throws IOException, InterruptedException {
    // A negative quota disables the limit in both systems.
    LargeDataRunner runner =
        new LargeDataRunner(
            directory,
            clusterConfig(-1),
            BenchPhases.of(Duration.ZERO, duration),
            spec.commandLine().getErr());
    String report = describeSetup() + runner.run(systems(), bytes);
    stdout.print(report);
    stdout.flush();
    if (markdown != null) {
      write(markdown, "# Large data\n\nGenerated by `scripts/compare --large-data`.\n\n" + report);
    }
  }

  private String describeVersions() {
    return String.format(
        Locale.ROOT,
        "%s (JDK %d), %s",
        systems().stream().map(SystemUnderTest::version).collect(Collectors.joining(" and ")),
        Runtime.version().feature(),
        LocalDate.now(ZoneOffset.UTC));
  }

  private String describeSetup() {
    return String.format(
        Locale.ROOT,
        "%s: %d members each, with the same flags and scheduling priority. Members and"
            + " client share %d cores and one disk.%n",
        describeVersions(),
        members,
        Runtime.getRuntime().availableProcessors());
  }

  private String describeMethod() {
    return String.format(
        Locale.ROOT,
        "A row of new clusters is %d interleaved pairs of runs. Any other row is %d pairs of %s s runs,"
            + " after a warm-up with that workload of %s s for Tidemark and %s s for etcd; %,d keys.",
        freshPairs,
        pairs,
        formatSeconds(duration),
        formatSeconds(jitWarmup),
        formatSeconds(ComparisonRunner.ETCD_WARMUP),
        keySpace);
  }

  private static String formatSeconds(Duration duration) {
    return BigDecimal.valueOf(duration.toMillis(), 3).stripTrailingZeros().toPlainString();
  }

  private void save(ComparisonReport results) throws IOException {
    save(results.toText(), results.toJson(memberFlags));
  }

  private void save(String tables, Map<String, Object> json) throws IOException {
    if (markdown != null) {
      write(markdown, tables);
    }
    if (out != null) {
      write(out, ReportJson.encode(json) + "\n");
    }
  }

  private static void write(Path file, String text) throws IOException {
    Path directory = file.toAbsolutePath().getParent();
    if (directory != null) {
      Files.createDirectories(directory);
    }
    Files.writeString(file, text);
  }
}
