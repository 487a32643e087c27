package io.tidemark.tools.bench.runner;

import io.grpc.ClientCall;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.client.RequestPipeline;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencyRecorder;
import io.tidemark.tools.bench.report.LatencySummary;
import io.tidemark.tools.bench.report.Measurement;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import io.tidemark.tools.bench.workload.BenchWorkload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs the watch workloads that measure the latency of background puts. Methods block. */
final class WatchWorkloadRunner {
  static final String WATCHERS = "watchers";
  static final String EVENTS = "events";

  static final String WHILE_STALLED = "put_latency_ms_while_stalled";

  /** HTTP/2's default flow-control window. Bounds the client memory that a stalled stream uses. */
  private static final int STALLED_WINDOW_BYTES = 64 << 10;

  private static final Duration MAX_REPLAY_TIME = Duration.ofMinutes(10);

  /**
   * How long one watcher may take to replay the history. etcd is slow to catch up, because it reads
   * all remaining revisions for every 1,000 events that it sends.
   */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

  private final BenchConfig config;
  private final Duration catchUpTimeout;

  WatchWorkloadRunner(BenchConfig config) {
    this(config, CATCH_UP_TIMEOUT);
  }

  /** Visible for tests, which use a shorter catch-up timeout. */
  WatchWorkloadRunner(BenchConfig config, Duration catchUpTimeout) {
    this.config = config;
    this.catchUpTimeout = catchUpTimeout;
  }

  /** Measures put latency without, then with, the idle watchers. One operation is one put. */
  BenchReport runIdle(BenchWorkload.WatchIdle workload) throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget())) {
      BackgroundPuts puts = BackgroundPuts.start(benchChannelPool, config, workload.rate());
      IdleWatches.open(
          benchChannelPool, idleKeys(workload.watchers()), workload.streams(), puts.recorder());
      Measurement measurement =
          puts.newMeasurement(config.benchPhases().warmup(), config.benchPhases().measured());
      measurement.run();
      BenchReport report = puts.finish(workload.name(), measurement);
      return report.withNote(WATCHERS, workload.watchers());
    }
  }

  /** Measures the time from closing the old connections until the last watcher is re-created. */
  BenchReport runMove(BenchWorkload.WatchMove workload) throws InterruptedException {
    BenchTarget destination =
        new BenchTarget(
            workload.destinations(),
            config.benchTarget().connections(),
            config.benchTarget().eventLoopThreads());
    BenchKeySpace watchedKeys = idleKeys(workload.watchers());
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget());
        BenchChannelPool from = new BenchChannelPool(config.benchTarget());
        BenchChannelPool to = new BenchChannelPool(destination)) {
      BackgroundPuts puts = BackgroundPuts.start(benchChannelPool, config, workload.rate());
      IdleWatches moving = IdleWatches.open(from, watchedKeys, workload.streams(), puts.recorder());
      Measurement measurement = puts.newMeasurement(Duration.ZERO, MAX_REPLAY_TIME);
      Callable<IdleWatches> move =
          () -> {
            moving.expectClose();
            from.close();
            return IdleWatches.open(to, watchedKeys, workload.streams(), puts.recorder());
          };
      measureWhile(measurement, "failed to move the watchers", move).expectClose();
      BenchReport report = puts.finish(workload.name(), measurement);
      return report.withOperations(workload.watchers());
    }
  }

  /**
   * Stops reading the watch streams for the configured duration while puts continue, then measures
   * how they catch up.
   */
  BenchReport runStall(BenchWorkload.WatchStall workload) throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget());
        BenchChannelPool stalled =
            new BenchChannelPool(config.benchTarget(), STALLED_WINDOW_BYTES)) {
      BackgroundPuts puts = BackgroundPuts.start(benchChannelPool, config, workload.rate());
      List<CatchUpWatch> watches = new ArrayList<>();
      List<ClientCall<?, ?>> calls = new ArrayList<>();
      for (int stream = 0; stream < workload.streams(); stream++) {
        CatchUpWatch watch = new CatchUpWatch(puts.recorder());
        calls.add(
            watch.openPaused(stalled, stream, CountingWatch.prefixRequest(config.keys()).build()));
        watches.add(watch);
      }
      puts.newMeasurement(Duration.ZERO, config.benchPhases().measured()).run();
      LatencySummary whileStalled = puts.recorder().latency();
      RequestPipeline pipeline = new RequestPipeline(benchChannelPool);
      pipeline.send(
          BenchMethodDescriptors.PUT,
          config.keys().timestampedPut(config.keys().random(-1), CatchUpWatch.END_MARKER));
      pipeline.awaitAll();
      Measurement resumed = puts.newMeasurement(Duration.ZERO, MAX_REPLAY_TIME);
      AtomicInteger lagging = new AtomicInteger(workload.streams());
      for (CatchUpWatch watch : watches) {
        watch.whenComplete(() -> abortAfterLast(lagging, resumed));
      }
      calls.forEach(call -> call.request(Integer.MAX_VALUE));
      resumed.run();
      if (lagging.get() > 0) {
        throw new BenchException(lagging + " streams never caught up: " + puts.recorder().errors());
      }
      BenchReport report = puts.finish(workload.name(), resumed);
      return report
          .withOperations(watches.stream().mapToLong(CatchUpWatch::events).sum())
          .withNote(WHILE_STALLED, whileStalled.toJson());
    }
  }

  private static void abortAfterLast(AtomicInteger lagging, Measurement measurement) {
    if (lagging.decrementAndGet() == 0) {
      measurement.abort();
    }
  }

  /** Returns a key space that is never written. */
  private BenchKeySpace idleKeys(int watchers) {
    return new BenchKeySpace(config.keys().prefix() + "idle/", watchers, 0, 1);
  }

  /**
   * Has one watcher after another catch up from an old revision until the configured duration has
   * elapsed, because a single watcher may finish before there are enough puts for a p99. One
   * operation is one replayed revision. The latency is that of background puts, compared with their
   * baseline.
   */
  BenchReport runBehind(BenchWorkload.WatchBehind workload) throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget())) {
      CatchUpHistory history = new CatchUpHistory(benchChannelPool, config.keys(), workload);
      WatchCreateRequest request =
          CountingWatch.prefixRequest(history.matchingKeys())
              .setStartRevision(history.prepare())
              .build();
      BackgroundPuts puts =
          BackgroundPuts.start(
              benchChannelPool, config.withKeys(history.otherKeys()), workload.rate());
      Measurement measurement =
          puts.newMeasurement(Duration.ZERO, config.benchPhases().measured().plus(MAX_REPLAY_TIME));
      List<CatchUpWatch> watches =
          measureWhile(
              measurement,
              "failed to replay the history",
              () -> replay(benchChannelPool, request, puts.recorder()));
      long events = watches.stream().mapToLong(CatchUpWatch::events).sum();
      if (events == 0) {
        throw new BenchException("the watch received no events: " + puts.recorder().errors());
      }
      long remaining =
          watches.stream().mapToLong(watch -> remainingRevisions(watch, workload)).sum();
      BenchReport report =
          puts.finish(workload.name(), measurement)
              .withOperations((long) watches.size() * workload.revisions() - remaining)
              .withNote(EVENTS, events);
      return remaining == 0 ? report : report.withNote(BenchReport.REVISIONS_LEFT, remaining);
    }
  }

  /**
   * Replays the history repeatedly and returns the closed watches. The last one may have timed out.
   */
  private List<CatchUpWatch> replay(
      BenchChannelPool benchChannelPool, WatchCreateRequest request, LatencyRecorder recorder)
      throws InterruptedException {
    long endNanos = System.nanoTime() + config.benchPhases().measured().toNanos();
    List<CatchUpWatch> watches = new ArrayList<>();
    boolean complete;
    do {
      CatchUpWatch watch = new CatchUpWatch(recorder);
      watches.add(watch);
      ClientCall<?, ?> call = watch.open(benchChannelPool, request);
      complete = watch.awaitFirstMatch(catchUpTimeout.toNanos());
      watch.cancel(call);
    } while (complete && System.nanoTime() - endNanos < 0);
    return watches;
  }

  private static long remainingRevisions(CatchUpWatch watch, BenchWorkload.WatchBehind workload) {
    return watch.hasMatch() ? 0 : workload.revisions() - watch.events() * workload.matchingOneIn();
  }

  /** Runs {@code work} on another thread, measures until it finishes, and returns its result. */
  private static <T> T measureWhile(Measurement measurement, String description, Callable<T> work)
      throws InterruptedException {
    FutureTask<T> task =
        new FutureTask<>(work) {
          @Override
          protected void done() {
            measurement.abort();
          }
        };
    new Thread(task, "tidemark-bench-worker").start();
    measurement.run();
    try {
      return task.get();
    } catch (ExecutionException e) {
      throw new BenchException(description + ": " + BenchException.describe(e), e);
    }
  }
}
