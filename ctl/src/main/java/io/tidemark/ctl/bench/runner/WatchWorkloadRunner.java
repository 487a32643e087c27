package io.tidemark.ctl.bench.runner;

import io.grpc.ClientCall;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.client.BenchMethodDescriptors;
import io.tidemark.ctl.bench.client.BenchTarget;
import io.tidemark.ctl.bench.client.RequestPipeline;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import io.tidemark.ctl.bench.report.LatencySummary;
import io.tidemark.ctl.bench.report.Measurement;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** Carries out the loads of watches beside which puts are measured. Blocks. */
final class WatchWorkloadRunner {
  static final String WATCHERS = "watchers";
  static final String EVENTS = "events";

  static final String WHILE_STALLED = "put_latency_ms_while_stalled";

  /** HTTP/2's own: what a stream that doesn't read has of the client's memory. */
  private static final int STALLED_WINDOW_BYTES = 64 << 10;

  private static final Duration REPLAY_MAX = Duration.ofMinutes(10);

  /** For one watcher. etcd reads all that is left for each thousand events that it sends. */
  private static final Duration BEHIND_MAX = Duration.ofSeconds(30);

  private final BenchConfig given;
  private final Duration behindMax;

  WatchWorkloadRunner(BenchConfig given) {
    this(given, BEHIND_MAX);
  }

  /** For tests, which don't wait that long for a watcher that is behind. */
  WatchWorkloadRunner(BenchConfig given, Duration behindMax) {
    this.given = given;
    this.behindMax = behindMax;
  }

  /** An operation is a put with the watchers there; before, the same puts are measured without. */
  BenchReport idle(BenchWorkload.WatchIdle load) throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target())) {
      BackgroundPuts puts = BackgroundPuts.begun(connections, given, load.rate());
      IdleWatches.open(connections, idle(load.watchers()), load.streams(), puts.tally());
      Measurement during = puts.during(given.phases().warmup(), given.phases().measured());
      during.run();
      BenchReport report = puts.finish(load.name(), during);
      return report.withNote(WATCHERS, load.watchers());
    }
  }

  /** The time is that from the break of the first connections until the last watcher is there. */
  BenchReport move(BenchWorkload.WatchMove load) throws InterruptedException {
    BenchTarget other =
        new BenchTarget(load.to(), given.target().connections(), given.target().loops());
    BenchKeySpace watched = idle(load.watchers());
    try (BenchChannelPool connections = new BenchChannelPool(given.target());
        BenchChannelPool from = new BenchChannelPool(given.target());
        BenchChannelPool to = new BenchChannelPool(other)) {
      BackgroundPuts puts = BackgroundPuts.begun(connections, given, load.rate());
      IdleWatches moving = IdleWatches.open(from, watched, load.streams(), puts.tally());
      Measurement during = puts.during(Duration.ZERO, REPLAY_MAX);
      Callable<IdleWatches> move =
          () -> {
            moving.leave();
            from.close();
            return IdleWatches.open(to, watched, load.streams(), puts.tally());
          };
      beside(during, "moving the watchers", move).leave();
      BenchReport report = puts.finish(load.name(), during);
      return report.withOperations(load.watchers());
    }
  }

  /** The streams stall for the measured time; the report is of what follows. */
  BenchReport stall(BenchWorkload.WatchStall load) throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target());
        BenchChannelPool stalled = new BenchChannelPool(given.target(), STALLED_WINDOW_BYTES)) {
      BackgroundPuts puts = BackgroundPuts.begun(connections, given, load.rate());
      List<CatchUpWatch> watches = new ArrayList<>();
      List<ClientCall<?, ?>> calls = new ArrayList<>();
      for (int stream = 0; stream < load.streams(); stream++) {
        CatchUpWatch watch = new CatchUpWatch(puts.tally());
        calls.add(watch.openUnread(stalled, stream, CountingWatch.all(given.keys()).build()));
        watches.add(watch);
      }
      puts.during(Duration.ZERO, given.phases().measured()).run();
      LatencySummary whileStalled = puts.tally().latency();
      RequestPipeline end = new RequestPipeline(connections);
      end.call(
          BenchMethodDescriptors.PUT,
          given.keys().stampedPut(given.keys().random(-1), CatchUpWatch.MARK));
      end.await();
      Measurement resumed = puts.during(Duration.ZERO, REPLAY_MAX);
      AtomicInteger behind = new AtomicInteger(load.streams());
      for (CatchUpWatch watch : watches) {
        watch.whenComplete(() -> abortAfterLast(behind, resumed));
      }
      calls.forEach(call -> call.request(Integer.MAX_VALUE));
      resumed.run();
      if (behind.get() > 0) {
        throw new BenchException(behind + " streams never caught up: " + puts.tally().errors());
      }
      BenchReport report = puts.finish(load.name(), resumed);
      return report
          .withOperations(watches.stream().mapToLong(CatchUpWatch::events).sum())
          .withNote(WHILE_STALLED, whileStalled.toJson());
    }
  }

  private static void abortAfterLast(AtomicInteger behind, Measurement measurement) {
    if (behind.decrementAndGet() == 0) {
      measurement.abort();
    }
  }

  /** Keys that nobody writes. */
  private BenchKeySpace idle(int watchers) {
    return new BenchKeySpace(given.keys().prefix() + "idle/", watchers, 0, 1);
  }

  /**
   * An operation is a revision that a watcher passed. One watcher after the other reads the
   * history, until the measured time is over: a single one may be done before there are puts enough
   * for a p99. The latency is that of puts meanwhile; before, the same puts are measured without.
   */
  BenchReport behind(BenchWorkload.WatchBehind load) throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target())) {
      CatchUpHistory history = new CatchUpHistory(connections, given.keys(), load);
      WatchCreateRequest request =
          CountingWatch.all(history.watched()).setStartRevision(history.firstRevision()).build();
      BackgroundPuts puts =
          BackgroundPuts.begun(connections, given.among(history.others()), load.rate());
      Measurement during = puts.during(Duration.ZERO, given.phases().measured().plus(REPLAY_MAX));
      List<CatchUpWatch> watches =
          beside(during, "reading the history", () -> replay(connections, request, puts.tally()));
      long events = watches.stream().mapToLong(CatchUpWatch::events).sum();
      if (events == 0) {
        throw new BenchException("the watch showed nothing: " + puts.tally().errors());
      }
      long left = watches.stream().mapToLong(watch -> revisionsLeft(watch, load)).sum();
      BenchReport report =
          puts.finish(load.name(), during)
              .withOperations((long) watches.size() * load.revisions() - left)
              .withNote(EVENTS, events);
      return left == 0 ? report : report.withNote(BenchReport.REVISIONS_LEFT, left);
    }
  }

  /** Returns the watches, all closed; the last one may not have come to the end. */
  private List<CatchUpWatch> replay(
      BenchChannelPool connections, WatchCreateRequest request, LatencyRecorder tally)
      throws InterruptedException {
    long endNanos = System.nanoTime() + given.phases().measured().toNanos();
    List<CatchUpWatch> watches = new ArrayList<>();
    boolean complete;
    do {
      CatchUpWatch watch = new CatchUpWatch(tally);
      watches.add(watch);
      ClientCall<?, ?> call = watch.open(connections, request);
      complete = watch.awaitFirst(behindMax.toNanos());
      watch.leave(call);
    } while (complete && System.nanoTime() - endNanos < 0);
    return watches;
  }

  private static long revisionsLeft(CatchUpWatch watch, BenchWorkload.WatchBehind load) {
    return watch.hasBegun() ? 0 : load.revisions() - watch.events() * load.matchingOneIn();
  }

  /** Measures for as long as the work takes on another thread, and returns what that gave. */
  private static <T> T beside(Measurement measurement, String what, Callable<T> work)
      throws InterruptedException {
    FutureTask<T> task =
        new FutureTask<>(work) {
          @Override
          protected void done() {
            measurement.abort();
          }
        };
    new Thread(task, "tidemark-bench-beside").start();
    measurement.run();
    try {
      return task.get();
    } catch (ExecutionException e) {
      throw new BenchException(what + ": " + e.getMessage(), e);
    }
  }
}
