package io.tidemark.tools.compare;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/** Measures a standby of one member, with a budget of 1 GiB, whose source is one etcd. Blocks. */
record StandbyRunner(Comparison comparison, int objects) {
  private static final Duration LAG_TIMEOUT = Duration.ofMinutes(10);

  void run() throws IOException, InterruptedException {
    BenchClusterConfig config = comparison.config().withMembers(1);
    try (BenchCluster source = comparison.start(comparison.systems().getFirst(), config)) {
      var unused = new ApiRunner(comparison, objects).execute(source, "create");
      long startNanos = System.nanoTime();
      try (BenchCluster standby =
          comparison.start(
              comparison.systems().getLast(),
              config.withFlags(
                  "--standby-of=http://" + source.address(0), "--memory-bytes=" + (1 << 30)))) {
        add("The first load takes", "s", secondsSince(startNanos));
        follow(source, standby);
        promote(standby);
        add("Peak memory", "MiB", ProcessUsage.peakRssBytes(standby.pid(0)) >> 20);
      }
    }
  }

  private void follow(BenchCluster source, BenchCluster standby) {
    List<String> puts = ThroughputRunner.puts(ThroughputRunner.all(source), 256);
    Duration duration = comparison.schedule().duration().multipliedBy(5);
    comparison.warmUp(standby, () -> List.of(puts, puts).forEach(load -> saturate(load, duration)));
    CompletableFuture<EtcdBenchmark.Report> load =
        CompletableFuture.supplyAsync(() -> saturate(puts, duration), Thread.ofVirtual()::start);
    double longestLag = 0;
    try (MemberClient original = source.connect(0);
        MemberClient copy = standby.connect(0)) {
      while (!load.isDone()) {
        long revision = revision(original);
        long startNanos = System.nanoTime();
        Await.until("the standby", LAG_TIMEOUT, () -> revision(copy) >= revision);
        longestLag = Math.max(longestLag, secondsSince(startNanos));
      }
    }
    add("Puts per second that saturate the source", "", load.join().requestsPerSecond());
    add("The longest lag meanwhile", "ms", 1000 * longestLag);
  }

  @CanIgnoreReturnValue
  private EtcdBenchmark.Report saturate(List<String> puts, Duration duration) {
    return comparison.benchmark().run(puts, ThroughputRunner.MANY_CLIENTS, duration);
  }

  private void promote(BenchCluster standby) {
    try (MemberClient client = standby.connect(0)) {
      long startNanos = System.nanoTime();
      long pauseMillis =
          ConsoleGrpc.newBlockingStub(client.channel())
              .promoteStandby(PromoteStandbyRequest.getDefaultInstance())
              .getPauseMillis();
      add("The promotion takes", "s", secondsSince(startNanos));
      add("Of that, writes pause for", "ms", pauseMillis);
    }
  }

  private static long revision(MemberClient client) {
    return client.getSerializable("none").orThrow().getHeader().getRevision();
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  private void add(String title, String unit, double value) {
    String table = String.format(Locale.ROOT, "A standby of %,d objects", objects);
    comparison
        .results()
        .add(Measure.cost(table, title, unit), comparison.systems().getLast(), value);
  }
}
