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
 * @param warming what members are warmed up by: the load, or a smaller one where it takes minutes
 */
record BenchCase(
    String name,
    String description,
    LoadGeneratorKind client,
    int valueBytes,
    Routing through,
    BiFunction<BenchCluster, Integer, BenchWorkload> load,
    BiFunction<BenchCluster, Integer, BenchWorkload> warming) {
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

  private static final String GETS = "linearizable gets of %s";
  private static final String TXNS = "read-modify-write transactions of %s";
  private static final int MANY = 256;
  private static final List<Integer> CALLERS = List.of(1, 16, MANY, 1_000);
  private static final int LARGE_VALUE_BYTES = 16 * 1024;
  private static final int PAGE = 500;
  private static final int FANOUT_STREAMS = 1_000;
  private static final int FANOUT_WRITERS = 4;
  private static final int QUIET_RATE = 50;

  /** Puts per second: a busy cluster that is not saturated. */
  private static final int HALF_LOAD_RATE = 3_000;

  private static final int FEW_WATCHERS = 1_000;
  private static final int IDLE_WATCHERS = 10_000;
  private static final int IDLE_STREAMS = 100;
  private static final int CROWD = 100_000;
  private static final int CROWD_STREAMS = 1_000;
  private static final int REVISIONS_BEHIND = 100_000;
  private static final int FAR_BEHIND = 1_000_000;
  private static final int RARE = 100;
  private static final int LEASES = 50_000;
  private static final int KEEP_ALIVE_STREAMS = 16;
  private static final long LEASE_SECONDS = 60;

  private BenchCase(
      String name, Routing through, BiFunction<BenchCluster, Integer, BenchWorkload> load) {
    this(name, name, LoadGeneratorKind.TIDEMARKCTL, 0, through, load, load);
  }

  /** The same with the load for warming up. */
  BenchCase toWarmUp() {
    return new BenchCase(name, description, client, valueBytes, through, warming, warming);
  }

  private BenchCase warmedBy(BenchCase smaller) {
    return new BenchCase(name, description, client, valueBytes, through, load, smaller.load);
  }

  /** The load when {@code leader} leads the cluster. */
  BenchWorkload on(BenchCluster cluster, int leader) {
    return load.apply(cluster, leader);
  }

  BenchCase describedAs(String text) {
    return new BenchCase(name, text, client, valueBytes, through, load, warming);
  }

  private BenchCase describedAs(String text, int clients) {
    return describedAs(text + ", " + clients + (clients == 1 ? " client" : " clients"));
  }

  /** The keys of this row, given those of the command line. */
  BenchKeySpace keys(BenchKeySpace given) {
    return valueBytes == 0 ? given : new BenchKeySpace(given.prefix(), given.size(), valueBytes, 1);
  }

  /** The workload in words: operation, value size, concurrency and the members that are called. */
  String describe(BenchKeySpace given) {
    int bytes = keys(given).valueBytes();
    String size = bytes > 0 && bytes % 1024 == 0 ? bytes / 1024 + " KiB" : bytes + " B";
    return description.replace("%s", size) + ", " + through.description();
  }

  BenchCase via(Routing other) {
    return new BenchCase(name, description, client, valueBytes, other, load, warming);
  }

  /** As on the command line. */
  String fullName() {
    return name + "@" + through.name().toLowerCase(Locale.ROOT);
  }

  String title() {
    return name + " via " + through.name().toLowerCase(Locale.ROOT);
  }

  /**
   * All lines in the order of the report.
   *
   * @param rate puts a second where latency of events is measured
   */
  static List<BenchCase> all(Routing through, int rate) {
    List<BenchCase> rows = new ArrayList<>();
    CALLERS.forEach(
        n ->
            rows.add(
                plain("put-" + n, through, new BenchWorkload.Put(n)).describedAs("puts of %s", n)));
    CALLERS.forEach(
        n ->
            rows.add(
                plain("range-lin-" + n, through, new BenchWorkload.Range(n, false, 0))
                    .describedAs(GETS, n)));
    rows.add(plain("range-ser-256", through, new BenchWorkload.Range(MANY, true, 0)));
    rows.add(
        plain(
            "list-1",
            through,
            new BenchWorkload.PagedList(BenchWorkload.Concurrency.closed(1), false, PAGE)));
    CALLERS.forEach(
        n ->
            rows.add(
                plain("txn-" + n, through, new BenchWorkload.Txn(n, false)).describedAs(TXNS, n)));
    rows.addAll(besides(through, rate));
    rows.addAll(byEtcdBenchmark(through));
    return rows;
  }

  /** Runs for a fixed time, which etcd's benchmark can do only once it knows the rate. */
  static BenchCase cold() {
    return plain("cold-put-" + MANY, Routing.SPREAD, new BenchWorkload.Put(MANY))
        .describedAs("**without warm-up** (one pair): puts of %s", MANY);
  }

  private static List<BenchCase> byEtcdBenchmark(Routing through) {
    List<BenchCase> rows = new ArrayList<>();
    for (int n : CALLERS) {
      rows.add(plain("put-" + n, through, new BenchWorkload.Put(n)).describedAs("puts of %s", n));
      rows.add(
          plain("range-lin-" + n, through, new BenchWorkload.Range(n, false, 0))
              .describedAs(GETS + " (one key)", n));
      rows.add(plain("txn-" + n, through, new BenchWorkload.Txn(n, false)).describedAs(TXNS, n));
    }
    // The tool puts the value "data", and watches through the members that it writes to.
    rows.add(
        watch("watch-fanout", through, through, FANOUT_STREAMS, FANOUT_WRITERS, 0)
            .describedAs("watch events of 4 B to 1,000 streams", FANOUT_WRITERS));
    rows.replaceAll(row -> row.byEtcdBenchmark(0));
    rows.add(
        plain("put-large-" + MANY, through, new BenchWorkload.Put(MANY))
            .describedAs("puts of %s", MANY)
            .byEtcdBenchmark(LARGE_VALUE_BYTES));
    return rows;
  }

  private BenchCase byEtcdBenchmark(int bytes) {
    return new BenchCase(
        "benchmark-" + name,
        description,
        LoadGeneratorKind.BENCHMARK,
        bytes,
        through,
        load,
        warming);
  }

  /** Watches, leases, backups and what befalls a cluster, most of them beside puts. */
  private static List<BenchCase> besides(Routing through, int rate) {
    BenchCase behind =
        plain("watch-behind", through, new BenchWorkload.WatchBehind(REVISIONS_BEHIND, 1, rate));
    BenchCase behindRare =
        plain(
            "watch-behind-rare",
            through,
            new BenchWorkload.WatchBehind(REVISIONS_BEHIND, RARE, rate));
    return List.of(
        watch("watch-latency-leader", through, Routing.LEADER, 1, MANY, rate),
        watch("watch-latency-follower", through, Routing.FOLLOWER, 1, MANY, rate),
        watch("watch-quiet-leader", through, Routing.LEADER, 1, MANY, QUIET_RATE)
            .describedAs("from a put of %s to its event, " + QUIET_RATE + " puts/s"),
        watch("watch-quiet-follower", through, Routing.FOLLOWER, 1, MANY, QUIET_RATE),
        watch("watch-busy-leader", through, Routing.LEADER, 1, MANY, HALF_LOAD_RATE),
        watch("watch-busy-follower", through, Routing.FOLLOWER, 1, MANY, HALF_LOAD_RATE),
        watch("watch-fanout", through, Routing.SPREAD, FANOUT_STREAMS, FANOUT_WRITERS, 0)
            .describedAs("watch events of %s to 1,000 streams", FANOUT_WRITERS),
        plain(
            "watch-idle-1k",
            through,
            new BenchWorkload.WatchIdle(FEW_WATCHERS, IDLE_STREAMS, rate)),
        plain(
            "watch-idle-10k",
            through,
            new BenchWorkload.WatchIdle(IDLE_WATCHERS, IDLE_STREAMS, rate)),
        plain("watch-idle-100k", through, new BenchWorkload.WatchIdle(CROWD, CROWD_STREAMS, rate)),
        moving("watch-move-100k", through, CROWD, rate)
            .warmedBy(moving("watch-move-10k", through, IDLE_WATCHERS, rate)),
        plain("watch-stall", through, new BenchWorkload.WatchStall(FANOUT_STREAMS, rate)),
        behind,
        plain("watch-behind-1m", through, new BenchWorkload.WatchBehind(FAR_BEHIND, 1, rate))
            .warmedBy(behind),
        behindRare,
        plain(
                "watch-behind-rare-1m",
                through,
                new BenchWorkload.WatchBehind(FAR_BEHIND, RARE, rate))
            .warmedBy(behindRare),
        plain("lease-churn-256", through, new BenchWorkload.LeaseChurn(MANY)),
        plain("lease-keepalive", through, keepAlive(Duration.ZERO)),
        plain("lease-expire", through, new BenchWorkload.LeaseExpire(LEASES, LEASE_SECONDS, rate)),
        plain("backup", through, new BenchWorkload.Backup(rate)),
        eventful("compaction", through, rate, cluster -> cluster::compact),
        eventful("leader-move", through, rate, cluster -> cluster::moveLeader),
        eventful("new-member", through, rate, cluster -> cluster::replaceFollower));
  }

  private static BenchCase moving(String name, Routing through, int watchers, int rate) {
    return new BenchCase(
        name,
        through,
        (cluster, leader) ->
            new BenchWorkload.WatchMove(
                Routing.FOLLOWER.choose(cluster.endpoints(), leader),
                watchers,
                CROWD_STREAMS,
                rate));
  }

  private static BenchWorkload keepAlive(Duration interval) {
    return new BenchWorkload.LeaseKeepAlive(LEASES, KEEP_ALIVE_STREAMS, LEASE_SECONDS, interval);
  }

  private static BenchCase plain(String name, Routing through, BenchWorkload load) {
    return new BenchCase(name, through, (cluster, leader) -> load);
  }

  private static BenchCase eventful(
      String name, Routing through, int rate, Function<BenchCluster, ClusterEvent> event) {
    return new BenchCase(
        name,
        through,
        (cluster, leader) -> new BenchWorkload.DuringEvent(name, rate, event.apply(cluster)));
  }

  private static BenchCase watch(
      String name, Routing through, Routing watched, int streams, int writers, int rate) {
    return new BenchCase(
        name,
        through,
        (cluster, leader) ->
            new BenchWorkload.Watch(
                name, watched.choose(cluster.endpoints(), leader), streams, writers, rate));
  }
}
