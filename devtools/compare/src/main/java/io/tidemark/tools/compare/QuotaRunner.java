package io.tidemark.tools.compare;

import com.google.protobuf.ByteString;
import com.google.protobuf.Int32Value;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.DeleteQuotaRequest;
import io.tidemark.api.tidemarkpb.ListQuotasRequest;
import io.tidemark.api.tidemarkpb.Quota;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.tools.client.MemberClient;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** Measures what the quotas of prefixes cost one member. etcd has none. Blocks. */
record QuotaRunner(Comparison comparison, int objects) {
  private static final int QUOTAS = 1000;

  /** The difference is smaller than the drift of a machine, so the runs are short and many. */
  private static final int PAIRS_FACTOR = 15;

  private static final int PUTS_PER_RUN = 15_000;

  void run() throws IOException, InterruptedException {
    try (BenchCluster member =
            comparison.start(comparison.systems().getLast(), comparison.config().withMembers(1));
        MemberClient client = member.connect(0)) {
      ConsoleGrpc.ConsoleBlockingStub console = ConsoleGrpc.newBlockingStub(client.channel());
      comparison.warmUp(member, () -> addedPercent(member, console));
      for (int pair = 0; pair < PAIRS_FACTOR * comparison.schedule().pairs(); pair++) {
        add("CPU time that 1,000 quotas add to a put", "%", addedPercent(member, console));
      }
      var unused = new ApiRunner(comparison, objects).execute(member, "create");
      member.awaitIdle();
      count(client, console);
    }
  }

  /**
   * Each put goes to a random one of the prefixes, so an entry changes as many quotas as it can.
   */
  private double addedPercent(BenchCluster member, ConsoleGrpc.ConsoleBlockingStub console) {
    List<ByteString> prefixes = IntStream.range(0, QUOTAS).mapToObj(QuotaRunner::prefix).toList();
    double without = cpuSecondsPerPut(member);
    prefixes.forEach(prefix -> set(console, prefix));
    double with = cpuSecondsPerPut(member);
    for (ByteString prefix : prefixes) {
      var unused = console.deleteQuota(DeleteQuotaRequest.newBuilder().setPrefix(prefix).build());
    }
    return 100 * (with / without - 1);
  }

  /** A key of etcd's benchmark starts with its number, as a zigzag varint. */
  private static ByteString prefix(int number) {
    return number == 0
        ? ByteString.copyFrom(new byte[1])
        : Int32Value.of(2 * number).toByteString().substring(1);
  }

  private double cpuSecondsPerPut(BenchCluster member) {
    member.compact();
    List<String> puts =
        List.of(
            "put",
            "--key-size=24",
            "--key-space-size=" + QUOTAS,
            "--val-size=256",
            ThroughputRunner.all(member));
    double before = member.usage().cpuSeconds();
    EtcdBenchmark.Report report =
        comparison.benchmark().run(puts, ThroughputRunner.MANY_CLIENTS, PUTS_PER_RUN);
    return (member.usage().cpuSeconds() - before) / (report.seconds() * report.requestsPerSecond());
  }

  private void count(MemberClient client, ConsoleGrpc.ConsoleBlockingStub console) {
    long startNanos = System.nanoTime();
    set(console, ByteString.copyFromUtf8("/"));
    long slowestNanos = System.nanoTime() - startNanos;
    Quota quota;
    do {
      long putNanos = System.nanoTime();
      var unused = client.put("other", "").orThrow();
      slowestNanos = Math.max(slowestNanos, System.nanoTime() - putNanos);
      quota = console.listQuotas(ListQuotasRequest.getDefaultInstance()).getQuotas(0);
    } while (quota.getCounting());
    String keys = String.format(Locale.ROOT, "%,d keys", quota.getKeys());
    add("Counting a new quota of " + keys + " takes", "s", (System.nanoTime() - startNanos) / 1e9);
    add("The slowest write meanwhile", "ms", slowestNanos / 1e6);
  }

  private static void set(ConsoleGrpc.ConsoleBlockingStub console, ByteString prefix) {
    var unused =
        console.setQuota(
            SetQuotaRequest.newBuilder().setPrefix(prefix).setMaxBytes(1L << 40).build());
  }

  private void add(String title, String unit, double value) {
    comparison
        .results()
        .add(Measure.cost("Quotas", title, unit), comparison.systems().getLast(), value);
  }
}
