package io.tidemark.tools.compare;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Measures what a standby costs a small etcd that it follows, and one client of that etcd. Blocks.
 */
record SourceImpactRunner(Comparison comparison) {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration PUT_INTERVAL = Duration.ofMillis(50);
  private static final Duration IDLE_TIME = Duration.ofSeconds(20);
  private static final int DELETED_KEYS = 100_000;
  private static final int KEYS_PER_TXN = 125;
  private static final int BACKLOG_PUTS = 40_000;

  private interface Step {
    void run() throws InterruptedException;
  }

  void run() throws IOException, InterruptedException {
    BenchClusterConfig config = comparison.config().withMembers(1);
    try (BenchCluster source = comparison.start(comparison.systems().getFirst(), config);
        BenchCluster standby =
            comparison.start(
                comparison.systems().getLast(),
                config.withFlags("--standby-of=http://" + source.address(0)));
        MemberClient client = source.connect(0)) {
      measure(
          "20 s without other writes",
          source,
          standby,
          () -> LockSupport.parkNanos(IDLE_TIME.toNanos()));

      createJobs(client);
      awaitStandby(client, standby);
      measure("A deletion of 100,000 keys", source, standby, () -> deleteJobs(client));

      standby.stop(0);
      var unused =
          comparison
              .benchmark()
              .run(
                  ThroughputRunner.puts(ThroughputRunner.all(source), 8192),
                  ThroughputRunner.MANY_CLIENTS,
                  BACKLOG_PUTS);
      measure("A backlog of 312 MiB", source, standby, () -> standby.startMember(0));
    }
    try (BenchCluster alone = comparison.start(comparison.systems().getFirst(), config);
        MemberClient client = alone.connect(0)) {
      createJobs(client);
      measure("That deletion without a standby", alone, alone, () -> deleteJobs(client));
    }
  }

  private static void createJobs(MemberClient client) {
    for (int first = 0; first < DELETED_KEYS; first += KEYS_PER_TXN) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      IntStream.range(first, first + KEYS_PER_TXN)
          .forEach(i ->
              txn.addSuccessBuilder()
                  .getRequestPutBuilder()
                  .setKey(ByteString.copyFromUtf8("/jobs/queue/item-" + i)));
      client.txn(txn.build()).orThrow();
    }
  }

  private static void deleteJobs(MemberClient client) {
    client
        .delete(
            DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("/jobs/"))
                .setRangeEnd(ByteString.copyFromUtf8("/jobs0"))
                .build())
        .orThrow();
  }

  /** Measures from the start of a step until the standby has caught up. */
  private void measure(String title, BenchCluster source, BenchCluster standby, Step step)
      throws InterruptedException {
    long pid = source.pid(0);
    double cpuBefore = ProcessUsage.of(pid).cpuSeconds();
    long bytesBefore = ProcessUsage.anonymousBytes(pid);
    LongAccumulator peakBytes = new LongAccumulator(Math::max, bytesBefore);
    LongAccumulator slowestNanos = new LongAccumulator(Math::max, 0);
    try (MemberClient client = source.connect(0);
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor()) {
      client.put("probe", "").orThrow(); // connects
      Runnable probe =
          () -> {
            long startNanos = System.nanoTime();
            var unused = client.put("probe", "");
            slowestNanos.accumulate(System.nanoTime() - startNanos);
            peakBytes.accumulate(ProcessUsage.anonymousBytes(pid));
          };
      var unused =
          timer.scheduleWithFixedDelay(probe, 0, PUT_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
      step.run();
      awaitStandby(client, standby);
    }
    add(title + ": CPU time", "s", ProcessUsage.of(pid).cpuSeconds() - cpuBefore);
    add(title + ": growth of memory", "MiB", (peakBytes.get() - bytesBefore) >> 20);
    add(title + ": slowest put", "ms", slowestNanos.get() / 1e6);
  }

  private static void awaitStandby(MemberClient source, BenchCluster standby) {
    long revision = source.get("none").orThrow().getHeader().getRevision();
    try (MemberClient copy = standby.connect(0)) {
      Await.until(
          "the standby",
          TIMEOUT,
          () ->
              copy.getSerializable("none")
                      instanceof CallResult.Success<RangeResponse>(RangeResponse read)
                  && read.getHeader().getRevision() >= revision);
    }
  }

  private void add(String title, String unit, double value) {
    comparison
        .results()
        .add(
            Measure.cost("The source of a standby", title, unit),
            comparison.systems().getFirst(),
            value);
  }
}
