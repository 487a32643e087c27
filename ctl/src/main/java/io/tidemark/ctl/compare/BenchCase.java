package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import io.tidemark.ctl.bench.workload.ClusterEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * One line of the comparison: a load, and which members it goes through.
 *
 * @param description for the results table; {@code %s} stands for the size of the values
 * @param valueBytes size of the values; 0 for that of {@code --value-bytes}
 * @param warmupWorkload what members are warmed up by: the load, or a smaller one where it takes
 *     minutes
 */
record BenchCase(
    String name,
    String description,
    LoadGeneratorKind generator,
    int valueBytes,
    Routing routing,
    BiFunction<BenchCluster, Integer, BenchWorkload> workload,
    BiFunction<BenchCluster, Integer, BenchWorkload> warmupWorkload) {
  /** The rows of the README, as {@code --rows} takes them. */
  static final List<String> DEFAULTS =
      List.of(
          "benchmark-put-256@spread",
          "benchmark-put-1@leader",
          "benchmark-range-lin-256@spread",
          "benchmark-txn-256@spread",
          "benchmark-watch-fanout@spread",
          "put-256@spread",
          "range-lin-256@spread",
          "watch-fanout@spread",
          "watch-quiet-leader@leader",
          // Last, so that the storage work it leaves behind slows no other row.
          "benchmark-put-large-256@spread");

  private static final String GET_DESCRIPTION = "linearizable gets of %s";
  private static final String TXN_DESCRIPTION = "read-modify-write transactions of %s";
  private static final int HIGH_CONCURRENCY = 256;
  private static final List<Integer> CLIENT_COUNTS = List.of(1, 16, HIGH_CONCURRENCY, 1_000);
  private static final int LARGE_VALUE_BYTES = 16 * 1024;
  private static final int PAGE_SIZE = 500;
  private static final int FANOUT_STREAMS = 1_000;
  private static final int FANOUT_WRITERS = 4;
  private static final int QUIET_RATE = 50;

  /** Puts per second: a busy cluster that is not saturated. */
  private static final int HALF_LOAD_RATE = 3_000;

  private static final int FEW_WATCHERS = 1_000;
  private static final int IDLE_WATCHERS = 10_000;
  private static final int IDLE_STREAMS = 100;
  private static final int MANY_WATCHERS = 100_000;
  private static final int MANY_STREAMS = 1_000;
  private static final int REVISIONS_BEHIND = 100_000;
  private static final int REVISIONS_FAR_BEHIND = 1_000_000;
  private static final int RARE_MATCH_ONE_IN = 100;
  private static final int LEASES = 50_000;
  private static final int KEEP_ALIVE_STREAMS = 16;
  private static final long LEASE_TTL_SECONDS = 60;

  private BenchCase(
      String name, Routing routing, BiFunction<BenchCluster, Integer, BenchWorkload> workload) {
    this(name, name, LoadGeneratorKind.TIDEMARKCTL, 0, routing, workload, workload);
  }

  /** The same with the load for warming up. */
  BenchCase forWarmup() {
    return new BenchCase(
        name, description, generator, valueBytes, routing, warmupWorkload, warmupWorkload);
  }

  private BenchCase withWarmup(BenchCase smaller) {
    return new BenchCase(
        name, description, generator, valueBytes, routing, workload, smaller.workload);
  }

  /** The load when {@code leader} leads the cluster. */
  BenchWorkload workloadFor(BenchCluster cluster, int leader) {
    return workload.apply(cluster, leader);
  }

  BenchCase withDescription(String text) {
    return new BenchCase(name, text, generator, valueBytes, routing, workload, warmupWorkload);
  }

  private BenchCase withDescription(String text, int clients) {
    return withDescription(text + ", " + clients + (clients == 1 ? " client" : " clients"));
  }

  /** The keys of this row, given those of the command line. */
  BenchKeySpace keys(BenchKeySpace defaults) {
    return valueBytes == 0
        ? defaults
        : new BenchKeySpace(defaults.prefix(), defaults.size(), valueBytes, 1);
  }

  /** The workload in words: operation, value size, concurrency and the members that are called. */
  String describe(BenchKeySpace defaults) {
    int bytes = keys(defaults).valueBytes();
    String size = bytes > 0 && bytes % 1024 == 0 ? bytes / 1024 + " KiB" : bytes + " B";
    return description.replace("%s", size) + ", " + routing.description();
  }

  BenchCase withRouting(Routing other) {
    return new BenchCase(name, description, generator, valueBytes, other, workload, warmupWorkload);
  }

  /** As on the command line. */
  String fullName() {
    return name + "@" + routing.name().toLowerCase(Locale.ROOT);
  }

  String title() {
    return name + " via " + routing.name().toLowerCase(Locale.ROOT);
  }

  /**
   * All lines in the order of the report.
   *
   * @param rate puts a second where latency of events is measured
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
    cases.addAll(byEtcdBenchmark(routing));
    return cases;
  }

  /** Runs for a fixed time, which etcd's benchmark can do only once it knows the rate. */
  static BenchCase cold() {
    return fixed(
            "cold-put-" + HIGH_CONCURRENCY, Routing.SPREAD, new BenchWorkload.Put(HIGH_CONCURRENCY))
        .withDescription("**without warm-up** (one pair): puts of %s", HIGH_CONCURRENCY);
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
    // The tool puts the value "data", and watches through the members that it writes to.
    cases.add(
        watch("watch-fanout", routing, routing, FANOUT_STREAMS, FANOUT_WRITERS, 0)
            .withDescription("watch events of 4 B to 1,000 streams", FANOUT_WRITERS));
    cases.replaceAll(benchCase -> benchCase.byEtcdBenchmark(0));
    cases.add(
        fixed("put-large-" + HIGH_CONCURRENCY, routing, new BenchWorkload.Put(HIGH_CONCURRENCY))
            .withDescription("puts of %s", HIGH_CONCURRENCY)
            .byEtcdBenchmark(LARGE_VALUE_BYTES));
    return cases;
  }

  private BenchCase byEtcdBenchmark(int bytes) {
    return new BenchCase(
        "benchmark-" + name,
        description,
        LoadGeneratorKind.BENCHMARK,
        bytes,
        routing,
        workload,
        warmupWorkload);
  }

  /** Watches, leases, backups and what befalls a cluster, most of them beside puts. */
  private static List<BenchCase> featureCases(Routing routing, int rate) {
    BenchCase behind =
        fixed("watch-behind", routing, new BenchWorkload.WatchBehind(REVISIONS_BEHIND, 1, rate));
    BenchCase behindRare =
        fixed(
            "watch-behind-rare",
            routing,
            new BenchWorkload.WatchBehind(REVISIONS_BEHIND, RARE_MATCH_ONE_IN, rate));
    return List.of(
        watch("watch-latency-leader", routing, Routing.LEADER, 1, HIGH_CONCURRENCY, rate),
        watch("watch-latency-follower", routing, Routing.FOLLOWER, 1, HIGH_CONCURRENCY, rate),
        watch("watch-quiet-leader", routing, Routing.LEADER, 1, HIGH_CONCURRENCY, QUIET_RATE)
            .withDescription("from a put of %s to its event, " + QUIET_RATE + " puts/s"),
        watch("watch-quiet-follower", routing, Routing.FOLLOWER, 1, HIGH_CONCURRENCY, QUIET_RATE),
        watch("watch-busy-leader", routing, Routing.LEADER, 1, HIGH_CONCURRENCY, HALF_LOAD_RATE),
        watch(
            "watch-busy-follower", routing, Routing.FOLLOWER, 1, HIGH_CONCURRENCY, HALF_LOAD_RATE),
        watch("watch-fanout", routing, Routing.SPREAD, FANOUT_STREAMS, FANOUT_WRITERS, 0)
            .withDescription("watch events of %s to 1,000 streams", FANOUT_WRITERS),
        fixed(
            "watch-idle-1k",
            routing,
            new BenchWorkload.WatchIdle(FEW_WATCHERS, IDLE_STREAMS, rate)),
        fixed(
            "watch-idle-10k",
            routing,
            new BenchWorkload.WatchIdle(IDLE_WATCHERS, IDLE_STREAMS, rate)),
        fixed(
            "watch-idle-100k",
            routing,
            new BenchWorkload.WatchIdle(MANY_WATCHERS, MANY_STREAMS, rate)),
        watchMove("watch-move-100k", routing, MANY_WATCHERS, rate)
            .withWarmup(watchMove("watch-move-10k", routing, IDLE_WATCHERS, rate)),
        fixed("watch-stall", routing, new BenchWorkload.WatchStall(FANOUT_STREAMS, rate)),
        behind,
        fixed(
                "watch-behind-1m",
                routing,
                new BenchWorkload.WatchBehind(REVISIONS_FAR_BEHIND, 1, rate))
            .withWarmup(behind),
        behindRare,
        fixed(
                "watch-behind-rare-1m",
                routing,
                new BenchWorkload.WatchBehind(REVISIONS_FAR_BEHIND, RARE_MATCH_ONE_IN, rate))
            .withWarmup(behindRare),
        fixed("lease-churn-256", routing, new BenchWorkload.LeaseChurn(HIGH_CONCURRENCY)),
        fixed("lease-keepalive", routing, keepAlive(Duration.ZERO)),
        fixed(
            "lease-expire",
            routing,
            new BenchWorkload.LeaseExpire(LEASES, LEASE_TTL_SECONDS, rate)),
        fixed("backup", routing, new BenchWorkload.Backup(rate)),
        duringEvent("compaction", routing, rate, cluster -> cluster::compact),
        duringEvent("leader-move", routing, rate, cluster -> cluster::moveLeader),
        duringEvent("new-member", routing, rate, cluster -> cluster::replaceFollower));
  }

  private static BenchCase watchMove(String name, Routing routing, int watchers, int rate) {
    return new BenchCase(
        name,
        routing,
        (cluster, leader) ->
            new BenchWorkload.WatchMove(
                Routing.FOLLOWER.selectEndpoints(cluster.endpoints(), leader),
                watchers,
                MANY_STREAMS,
                rate));
  }

  private static BenchWorkload keepAlive(Duration interval) {
    return new BenchWorkload.LeaseKeepAlive(
        LEASES, KEEP_ALIVE_STREAMS, LEASE_TTL_SECONDS, interval);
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

  private static BenchCase watch(
      String name, Routing routing, Routing watchRouting, int streams, int writers, int rate) {
    return new BenchCase(
        name,
        routing,
        (cluster, leader) ->
            new BenchWorkload.Watch(
                name,
                watchRouting.selectEndpoints(cluster.endpoints(), leader),
                streams,
                writers,
                rate));
  }
}
