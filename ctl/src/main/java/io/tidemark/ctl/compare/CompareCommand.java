package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.DurationConverter;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.report.BenchPhases;
import io.tidemark.ctl.bench.report.ReportJson;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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

/** {@code compare}: Tidemark beside etcd on this machine. */
@Command(
    name = "compare",
    mixinStandardHelpOptions = true,
    description = "Measures members of etcd and as many of Tidemark in interleaved pairs")
final class CompareCommand implements Callable<Integer> {
  private static final int TIDEMARK_PORT_OFFSET = 50;

  /** Peers listen ten ports above the clients. */
  private static final int MAX_MEMBERS = 9;

  private static final int DEFAULT_FAILOVERS = 3;
  private static final long QUOTA_BYTES = 8L << 30;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(names = "--pairs", defaultValue = "3", description = "default: ${DEFAULT-VALUE}")
  private int pairs;

  @Option(
      names = "--duration",
      defaultValue = "3s",
      converter = DurationConverter.class,
      description = "measured time of each run (default: ${DEFAULT-VALUE})")
  private Duration duration = Duration.ZERO;

  @Option(
      names = "--warmup",
      defaultValue = "500ms",
      converter = DurationConverter.class,
      description =
          "time before that, discarded; tidemarkctl bench only (default: ${DEFAULT-VALUE})")
  private Duration warmup = Duration.ZERO;

  @Option(
      names = "--jit-warmup",
      defaultValue = "36s",
      converter = DurationConverter.class,
      description =
          "Tidemark runs each row this long before anything is measured"
              + " (default: ${DEFAULT-VALUE})")
  private Duration jitWarmup = Duration.ZERO;

  @Option(
      names = "--through",
      split = ",",
      defaultValue = "leader",
      description =
          "who takes the calls: leader, follower, spread, or a comma list"
              + " (default: ${DEFAULT-VALUE})")
  private List<Routing> through = List.of();

  @Option(
      names = "--rows",
      split = ",",
      description =
          "rows to measure (default: those of the README); put-1@follower overrides --through")
  private List<String> caseNames = List.of();

  @Option(
      names = "--list",
      description = "print the names of all rows, or of those in --rows, and exit")
  private boolean list;

  @Option(
      names = "--members",
      defaultValue = "3",
      description = "of each cluster, at most 9 (default: ${DEFAULT-VALUE})")
  private int members;

  @Option(
      names = "--leader-kills",
      description =
          "at the end, measure this many failovers (default: 3; 0 with --rows or fewer than 3 members)")
  private @Nullable Integer leaderKills;

  @Option(names = "--etcd-only", description = "leave Tidemark out")
  private boolean etcdOnly;

  @Option(names = "--tidemark-only", description = "leave etcd out")
  private boolean tidemarkOnly;

  @Option(
      names = "--secured",
      description = "clients talk TLS, with certificates of the members' own, and sign in as root")
  private boolean secured;

  @Option(names = "--value-bytes", defaultValue = "256", description = "default: ${DEFAULT-VALUE}")
  private int valueBytes;

  @Option(
      names = "--key-space",
      defaultValue = "10000",
      description = "number of keys (default: ${DEFAULT-VALUE})")
  private int keySpace;

  @Option(
      names = "--rate",
      defaultValue = "500",
      description = "puts a second for event latency (default: ${DEFAULT-VALUE})")
  private int rate;

  @Option(
      names = "--base-port",
      defaultValue = "26000",
      description = "etcd listens from here on, Tidemark 50 above (default: ${DEFAULT-VALUE})")
  private int basePort;

  @Option(
      names = "--benchmark",
      defaultValue = ".tools/etcd-3.7/benchmark",
      description = "etcd's benchmark tool (default: ${DEFAULT-VALUE})")
  private String benchmark = "";

  @Option(
      names = "--etcd",
      defaultValue = ".tools/etcd-3.7/etcd",
      description = "program (default: ${DEFAULT-VALUE})")
  private String etcd = "";

  @Option(
      names = "--tidemark",
      defaultValue = "scripts/tidemark",
      description = "program (default: ${DEFAULT-VALUE})")
  private String tidemark = "";

  @Option(
      names = "--dir",
      description = "parent of the data, on a real disk (default: a temporary directory)")
  private @Nullable Path parent;

  @Option(names = "--keep", description = "keep data and logs")
  private boolean keep;

  @Option(names = "--out", description = "file for the results as JSON")
  private @Nullable Path out;

  @Option(
      names = "--page",
      description = "file for the results as Markdown, with more details than are printed")
  private @Nullable Path page;

  @Parameters(
      paramLabel = "MEMBER FLAGS",
      description = "after --: more flags for the members of both, such as --election-timeout=3000")
  private List<String> memberFlags = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<BenchCase> cases = selectCases();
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
      measure(cases, directory, stdout);
      succeeded = true;
    } finally {
      if (keep || !succeeded) {
        spec.commandLine().getErr().println("data and logs are in " + directory);
        spec.commandLine().getErr().flush();
      } else {
        BenchCluster.deleteRecursively(directory);
      }
    }
    return 0;
  }

  private List<BenchCase> selectCases() {
    List<String> names = caseNames;
    if (caseNames.isEmpty()) {
      names =
          list
              ? BenchCase.all(Routing.LEADER, rate).stream().map(BenchCase::name).toList()
              : BenchCase.DEFAULTS;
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
                              && through.contains(benchCase.routing())))
              .toList();
      if (matching.isEmpty()) {
        throw new ParameterException(spec.commandLine(), "no such row: " + name + "; see --list");
      }
      cases.addAll(matching);
    }
    if (secured
        && cases.stream()
            .anyMatch(benchCase -> benchCase.generator() == LoadGeneratorKind.BENCHMARK)) {
      throw new ParameterException(
          spec.commandLine(),
          "etcd's benchmark does not accept the self-signed certificates of --secured; choose other rows with --rows");
    }
    if (pairs < 1 || jitWarmup.isZero()) {
      throw new ParameterException(spec.commandLine(), "--pairs and --jit-warmup must be above 0");
    }
    if (etcdOnly && tidemarkOnly) {
      throw new ParameterException(spec.commandLine(), "nothing is left to measure");
    }
    if (members < 1 || members > MAX_MEMBERS || (failoverCount() > 0 && members < 3)) {
      throw new ParameterException(spec.commandLine(), "not with " + members + " members");
    }
    return cases;
  }

  private int failoverCount() {
    if (leaderKills != null) {
      return leaderKills;
    }
    return caseNames.isEmpty() && members >= 3 ? DEFAULT_FAILOVERS : 0;
  }

  private static void requireDisk(Path directory) throws IOException {
    String type = Files.getFileStore(directory).type();
    if (type.equals("tmpfs") || type.equals("ramfs")) {
      throw new BenchException(directory + " is in memory (" + type + "); give a disk with --dir");
    }
  }

  private void measure(List<BenchCase> cases, Path directory, PrintWriter stdout)
      throws IOException, InterruptedException {
    List<String> flags = new ArrayList<>();
    flags.addAll(List.of("--quota-backend-bytes", Long.toString(QUOTA_BYTES)));
    flags.addAll(memberFlags);
    BenchClusterConfig config = new BenchClusterConfig(members, flags, secured);
    SystemUnderTest etcdSystem = new SystemUnderTest(SystemUnderTest.ETCD, etcd);
    SystemUnderTest tidemarkSystem = new SystemUnderTest(SystemUnderTest.TIDEMARK, tidemark);
    String conditions =
        describeConditions(
            Stream.of(etcdSystem, tidemarkSystem)
                .filter(each -> each.equals(etcdSystem) ? !tidemarkOnly : !etcdOnly)
                .map(SystemUnderTest::version)
                .collect(Collectors.joining(" and ")));
    try (BenchClusterManager benchClusterManager = new BenchClusterManager()) {
      BenchCluster etcdCluster =
          tidemarkOnly ? null : benchClusterManager.start(etcdSystem, directory, basePort, config);
      BenchCluster tidemarkCluster =
          etcdOnly
              ? null
              : benchClusterManager.start(
                  tidemarkSystem, directory, basePort + TIDEMARK_PORT_OFFSET, config);
      ComparisonRunner runner =
          new ComparisonRunner(
              etcdCluster,
              tidemarkCluster,
              new BenchKeySpace("bench/", keySpace, valueBytes, 1),
              BenchPhases.of(warmup, duration),
              new EtcdBenchmarkRunner(benchmark, directory),
              spec.commandLine().getErr());
      if (secured) {
        runner.enableAuth();
      }
      runner.fill();
      List<BenchCaseResult> results = new ArrayList<>();
      BenchCaseResult cold = runner.runCold();
      runner.warmUp(cases, jitWarmup);
      for (BenchCase benchCase : cases) {
        results.add(runner.run(benchCase, pairs));
        // After every row, so that a run that is cut short leaves something.
        save(new ComparisonReport(conditions, results, List.of()));
      }
      results.add(cold);
      save(new ComparisonReport(conditions, results, List.of()));
      // Last, because a restarted member is cold again.
      List<FailoverTimes> failovers =
          failoverCount() == 0 ? List.of() : runner.measureFailovers(failoverCount());
      ComparisonReport report = new ComparisonReport(conditions, results, failovers);
      save(report);
      stdout.print(report.summary());
      stdout.flush();
    }
  }

  private String describeConditions(String versions) {
    return String.format(
        Locale.ROOT,
        "%s (JDK %d), %s: %d members each, with the same flags and scheduling priority. Members and"
            + " client share %d cores and one disk%s.%nEach row is %d interleaved pairs of %s s runs,"
            + " after a warm-up with that workload of %s s for Tidemark and %s s for etcd; %,d keys.",
        versions,
        Runtime.version().feature(),
        LocalDate.now(ZoneOffset.UTC),
        members,
        Runtime.getRuntime().availableProcessors(),
        secured ? "; clients use TLS and passwords" : "",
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
    if (page != null) {
      write(page, results.toText());
    }
    if (out != null) {
      Map<String, Object> json = new LinkedHashMap<>();
      json.put("conditions", results.conditions());
      json.put("kernel", System.getProperty("os.version", ""));
      json.put("member_flags", memberFlags);
      json.put("rows", results.cases().stream().map(BenchCaseResult::toJson).toList());
      json.put("leader_kills", results.failovers().stream().map(FailoverTimes::toJson).toList());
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
