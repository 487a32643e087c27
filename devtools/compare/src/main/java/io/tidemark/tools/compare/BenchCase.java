package io.tidemark.tools.compare;

import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import io.tidemark.tools.bench.runner.BenchWorkload;
import io.tidemark.tools.bench.runner.ClusterEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One row of the table that compares Tidemark with etcd: a workload and the members that receive
 * its requests.
 *
 * @param description the text for the results table; {@code %s} stands for the value size
 * @param keySpace derives the row's keys and values from those of the command line
 * @param freshPhases if not null, every run starts a cluster of its own, and has these phases
 * @param warmupWorkload the workload for the warm-up: the same one, or a faster one if it is too
 *     slow to warm up the client
 */
record BenchCase(
    String name,
    String description,
    LoadGeneratorKind generator,
    UnaryOperator<BenchKeySpace> keySpace,
    @Nullable BenchPhases freshPhases,
    Routing routing,
    BiFunction<BenchCluster, Integer, BenchWorkload> workload,
    BiFunction<BenchCluster, Integer, BenchWorkload> warmupWorkload) {
  private static final String GET_DESCRIPTION = "linearizable gets of %s";
  private static final String TXN_DESCRIPTION = "read-modify-write transactions of %s";
  private static final int HIGH_CONCURRENCY = 256;
  private static final List<Integer> CLIENT_COUNTS = List.of(1, 16, HIGH_CONCURRENCY, 1_000);
  private static final int LARGE_VALUE_BYTES = 16 * 1024;
  private static final int KUBERNETES_CLIENTS = 64;
  private static final int KUBERNETES_OBJECTS = 5_000;
  private static final int STEADY_RATE = 100;
  private static final int STEADY_KEYS = 2_000;
  private static final int PAGE_SIZE = 500;
  private static final int QUIET_RATE = 50;
  private static final int NOISY_PUTS = 500;
  private static final int NOISY_VALUE_BYTES = 64 * 1024;

  /** The puts per second that keep a cluster busy without saturating it. */
  private static final int HALF_LOAD_RATE = 3_000;

  private BenchCase(
      String name, Routing routing, BiFunction<BenchCluster, Integer, BenchWorkload> workload) {
    this(
        name,
        name,
        LoadGeneratorKind.TIDEMARK_BENCH,
        keys -> keys,
        null,
        routing,
        workload,
        workload);
  }

  /** Returns a copy that runs the warm-up workload. */
  BenchCase forWarmup() {
    return new BenchCase(
        name,
        description,
        generator,
        keySpace,
        freshPhases,
        routing,
        warmupWorkload,
        warmupWorkload);
  }

  private BenchCase withWarmup(BenchCase other) {
    return new BenchCase(
        name, description, generator, keySpace, freshPhases, routing, workload, other.workload);
  }

  /** Returns the workload for a cluster whose leader has the index {@code leader}. */
  BenchWorkload workloadFor(BenchCluster cluster, int leader) {
    return workload.apply(cluster, leader);
  }

  BenchCase withDescription(String text) {
    return new BenchCase(
        name, text, generator, keySpace, freshPhases, routing, workload, warmupWorkload);
  }

  private BenchCase withDescription(String text, int clients) {
    return withDescription(text + ", " + clients + (clients == 1 ? " client" : " clients"));
  }

  /**
   * Returns a copy that runs on freshly started clusters, and is measured between these seconds.
   */
  private BenchCase onFreshClusters(int from, int to) {
    BenchPhases phases = BenchPhases.of(Duration.ofSeconds(from), Duration.ofSeconds(to - from));
    return new BenchCase(
        name, description, generator, keySpace, phases, routing, workload, warmupWorkload);
  }

  /** Returns a copy that runs on the long-running clusters. */
  BenchCase onWarmClusters() {
    return new BenchCase(
        name, description, generator, keySpace, null, routing, workload, warmupWorkload);
  }

  /** Returns the row with a {@link #fullName}, which must not depend on {@code --rate}. */
  static BenchCase named(String fullName) {
    return Arrays.stream(Routing.values())
        .flatMap(routing -> all(routing, QUIET_RATE).stream())
        .filter(each -> each.fullName().equals(fullName))
        .findFirst()
        .orElseThrow();
  }

  private BenchCase withKeys(UnaryOperator<BenchKeySpace> other) {
    return new BenchCase(
        name, description, generator, other, freshPhases, routing, workload, warmupWorkload);
  }

  private BenchCase withValueBytes(int bytes) {
    return withKeys(keys -> new BenchKeySpace(keys.prefix(), keys.size(), bytes, 1));
  }

  /** Returns this row's key space, given the one from the command line. */
  BenchKeySpace keys(BenchKeySpace defaults) {
    return keySpace.apply(defaults);
  }

  /** Describes the operation, value size, concurrency and routing for the results table. */
  String describe(BenchKeySpace defaults) {
    int bytes = keys(defaults).valueBytes();
    String size =
        bytes > 0 && bytes % 1024 == 0
            ? bytes / 1024 + " KiB"
            : String.format(Locale.ROOT, "%,d B", bytes);
    return description.replace("%s", size) + ", " + routing.description();
  }

  /** Returns the name in the syntax of {@code --rows}, such as {@code put-1@leader}. */
  String fullName() {
    return name + "@" + routing.name().toLowerCase(Locale.ROOT);
  }

  /** Returns whether this is a row of the steady load, whose throughput is fixed. */
  boolean isSteady() {
    return name.endsWith("steady");
  }

  /** Returns whether the idle cluster is also measured after the load. */
  boolean measuresIdleCpu() {
    return name.equals("steady");
  }

  String title() {
    return name + " via " + routing.name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns all rows in report order.
   *
   * @param rate puts per second for the watch latency rows and for background puts
   */
  static List<BenchCase> all(Routing routing, int rate) {
    List<BenchCase> cases = new ArrayList<>();
    CLIENT_COUNTS.forEach(
        n ->
            cases.add(
                fixed("put-" + n, routing, new BenchWorkload.Put(n))
                    .withDescription("puts of %s", n)));
    CLIENT_COUNTS.forEach(
        n ->
            cases.add(
                fixed("range-lin-" + n, routing, new BenchWorkload.Range(n, false, 0))
                    .withDescription(GET_DESCRIPTION, n)));
    cases.add(fixed("range-ser-256", routing, new BenchWorkload.Range(HIGH_CONCURRENCY, true, 0)));
    cases.add(
        fixed(
            "list-1",
            routing,
            new BenchWorkload.PagedList(
                BenchWorkload.Concurrency.closedLoop(1), false, PAGE_SIZE)));
    CLIENT_COUNTS.forEach(
        n ->
            cases.add(
                fixed("txn-" + n, routing, new BenchWorkload.Txn(n, false))
                    .withDescription(TXN_DESCRIPTION, n)));
    cases.addAll(featureCases(routing, rate));
    cases.addAll(freshClusterCases(routing));
    cases.addAll(byEtcdBenchmark(routing));
    return cases;
  }

  /**
   * Returns the rows that run on freshly started clusters. They use {@code tidemark-bench}, because
   * etcd's benchmark tool takes a request count, and the run needed to estimate that count would
   * warm up the server.
   */
  private static List<BenchCase> freshClusterCases(Routing routing) {
    List<BenchCase> cases = new ArrayList<>();
    cases.add(steady("cold-steady", routing).onFreshClusters(0, 10));
    cases.add(steady("steady", routing).onFreshClusters(50, 65));
    for (int kib : List.of(4, 32)) {
      cases.add(
          fixed(
                  "kubernetes-" + kib + "k",
                  routing,
                  new BenchWorkload.Kubernetes(KUBERNETES_CLIENTS, Duration.ofSeconds(3)))
              .withDescription("Kubernetes load, objects of %s", KUBERNETES_CLIENTS)
              .withKeys(keys -> new BenchKeySpace(keys.prefix(), KUBERNETES_OBJECTS, kib * 1024, 1))
              .onFreshClusters(50, 60));
    }
    cases.add(
        fixed("put-1mb-16", routing, new BenchWorkload.Put(16))
            .withDescription("puts of %s", 16)
            .withValueBytes(1_000_000)
            .onFreshClusters(10, 20));
    for (int n : List.of(1, HIGH_CONCURRENCY)) {
      cases.add(
          fixed("cold-put-" + n, routing, new BenchWorkload.Put(n))
              .withDescription("puts of %s", n)
              .onFreshClusters(0, 10));
    }
    return cases;
  }

  private static BenchCase steady(String name, Routing routing) {
    return fixed(name, routing, new BenchWorkload.Steady(STEADY_RATE))
        .withWarmup(fixed(name, routing, new BenchWorkload.Steady(HALF_LOAD_RATE)))
        .withDescription(STEADY_RATE + " puts and " + STEADY_RATE + " gets of %s per second")
        .withKeys(keys -> new BenchKeySpace(keys.prefix(), STEADY_KEYS, 4 * 1024, 1));
  }

  private static List<BenchCase> byEtcdBenchmark(Routing routing) {
    List<BenchCase> cases = new ArrayList<>();
    for (int n : CLIENT_COUNTS) {
      cases.add(
          fixed("put-" + n, routing, new BenchWorkload.Put(n)).withDescription("puts of %s", n));
      cases.add(
          fixed("range-lin-" + n, routing, new BenchWorkload.Range(n, false, 0))
              .withDescription(GET_DESCRIPTION + " (one key)", n));
      cases.add(
          fixed("txn-" + n, routing, new BenchWorkload.Txn(n, false))
              .withDescription(TXN_DESCRIPTION, n));
    }
    cases.replaceAll(BenchCase::withEtcdBenchmark);
    cases.add(
        fixed("put-large-" + HIGH_CONCURRENCY, routing, new BenchWorkload.Put(HIGH_CONCURRENCY))
            .withDescription("puts of %s", HIGH_CONCURRENCY)
            .withValueBytes(LARGE_VALUE_BYTES)
            .withEtcdBenchmark());
    return cases;
  }

  private BenchCase withEtcdBenchmark() {
    return new BenchCase(
        "benchmark-" + name,
        description,
        LoadGeneratorKind.BENCHMARK,
        keySpace,
        freshPhases,
        routing,
        workload,
        warmupWorkload);
  }

  /**
   * Returns the watch, noisy neighbor and cluster event rows. Most of them measure background puts.
   */
  private static List<BenchCase> featureCases(Routing routing, int rate) {
    return List.of(
        watch("watch-latency-leader", routing, Routing.LEADER, rate),
        watch("watch-latency-follower", routing, Routing.FOLLOWER, rate),
        watch("watch-quiet-leader", routing, Routing.LEADER, QUIET_RATE)
            .withDescription("put-to-event latency, values of %s, " + QUIET_RATE + " puts/s"),
        watch("watch-quiet-follower", routing, Routing.FOLLOWER, QUIET_RATE),
        watch("watch-busy-leader", routing, Routing.LEADER, HALF_LOAD_RATE),
        watch("watch-busy-follower", routing, Routing.FOLLOWER, HALF_LOAD_RATE),
        fixed(
                "noisy-neighbor",
                routing,
                new BenchWorkload.NoisyNeighbor(NOISY_PUTS, NOISY_VALUE_BYTES, QUIET_RATE))
            .withDescription(
                "puts of %s, "
                    + QUIET_RATE
                    + "/s, beside a client with 500 concurrent puts of 64 KiB"),
        duringEvent("compaction", routing, rate, cluster -> cluster::compact),
        duringEvent("leader-move", routing, rate, cluster -> cluster::moveLeader),
        duringEvent("new-member", routing, rate, cluster -> cluster::replaceFollower));
  }

  private static BenchCase fixed(String name, Routing routing, BenchWorkload workload) {
    return new BenchCase(name, routing, (cluster, leader) -> workload);
  }

  private static BenchCase duringEvent(
      String name, Routing routing, int rate, Function<BenchCluster, ClusterEvent> event) {
    return new BenchCase(
        name,
        routing,
        (cluster, leader) -> new BenchWorkload.DuringEvent(name, rate, event.apply(cluster)));
  }

  private static BenchCase watch(String name, Routing routing, Routing watchRouting, int rate) {
    return new BenchCase(
        name,
        routing,
        (cluster, leader) ->
            new BenchWorkload.Watch(
                name,
                watchRouting.selectEndpoints(cluster.endpoints(), leader),
                1,
                HIGH_CONCURRENCY,
                rate));
  }
}
