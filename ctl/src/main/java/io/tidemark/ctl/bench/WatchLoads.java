package io.tidemark.ctl.bench;

import io.grpc.ClientCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** Carries out the loads of watches beside which puts are measured. One thread. */
final class WatchLoads {
  static final String WATCHERS = "watchers";
  static final String EVENTS = "events";

  static final String WHILE_STALLED = "put_latency_ms_while_stalled";

  /** HTTP/2's own: what a stream that doesn't read has of the client's memory. */
  private static final int STALLED_WINDOW_BYTES = 64 << 10;

  private static final Duration REPLAY_MAX = Duration.ofMinutes(10);

  private final Conditions given;

  WatchLoads(Conditions given) {
    this.given = given;
  }

  /** An operation is a put with the watchers there; before, the same puts are measured without. */
  LoadReport idle(Load.WatchIdle load) throws InterruptedException {
    try (Connections connections = new Connections(given.target())) {
      PutsBeside puts = PutsBeside.begun(connections, given, load.rate());
      IdleWatches.open(connections, idle(load.watchers()), load.streams(), puts.tally());
      Measurement during = puts.during(given.phases().warmup(), given.phases().measured());
      during.run();
      LoadReport report = puts.finish(load.name(), during);
      return report.withNote(WATCHERS, load.watchers());
    }
  }

  /** The time is that from the break of the first connections until the last watcher is there. */
  LoadReport move(Load.WatchMove load) throws InterruptedException {
    Target other = new Target(load.to(), given.target().connections(), given.target().loops());
    KeySpace watched = idle(load.watchers());
    try (Connections connections = new Connections(given.target());
        Connections from = new Connections(given.target());
        Connections to = new Connections(other)) {
      PutsBeside puts = PutsBeside.begun(connections, given, load.rate());
      IdleWatches moving = IdleWatches.open(from, watched, load.streams(), puts.tally());
      Measurement during = puts.during(Duration.ZERO, REPLAY_MAX);
      Callable<IdleWatches> move =
          () -> {
            try {
              moving.leave();
              from.close();
              return IdleWatches.open(to, watched, load.streams(), puts.tally());
            } finally {
              during.abort();
            }
          };
      FutureTask<IdleWatches> moved = new FutureTask<>(move);
      new Thread(moved, "tidemark-bench-move").start();
      during.run();
      moved.get().leave();
      LoadReport report = puts.finish(load.name(), during);
      return report.withOperations(load.watchers());
    } catch (ExecutionException e) {
      throw new LoadFailure("moving the watchers: " + e.getMessage(), e);
    }
  }

  /** The streams stall for the measured time; the report is of what follows. */
  LoadReport stall(Load.WatchStall load) throws InterruptedException {
    try (Connections connections = new Connections(given.target());
        Connections stalled = new Connections(given.target(), STALLED_WINDOW_BYTES)) {
      PutsBeside puts = PutsBeside.begun(connections, given, load.rate());
      List<HistoryWatch> watches = new ArrayList<>();
      List<ClientCall<?, ?>> calls = new ArrayList<>();
      for (int stream = 0; stream < load.streams(); stream++) {
        HistoryWatch watch = new HistoryWatch(puts.tally());
        calls.add(watch.openUnread(stalled, stream, AwaitedWatch.all(given.keys()).build()));
        watches.add(watch);
      }
      puts.during(Duration.ZERO, given.phases().measured()).run();
      Latency whileStalled = puts.tally().latency();
      Burst end = new Burst(connections);
      end.call(RawMethods.PUT, given.keys().stampedPut(given.keys().random(-1), HistoryWatch.MARK));
      end.await();
      Measurement resumed = puts.during(Duration.ZERO, REPLAY_MAX);
      AtomicInteger behind = new AtomicInteger(load.streams());
      for (HistoryWatch watch : watches) {
        watch.whenComplete(() -> abortAfterLast(behind, resumed));
      }
      calls.forEach(call -> call.request(Integer.MAX_VALUE));
      resumed.run();
      if (behind.get() > 0) {
        throw new LoadFailure(behind + " streams never caught up: " + puts.tally().errors());
      }
      LoadReport report = puts.finish(load.name(), resumed);
      return report
          .withOperations(watches.stream().mapToLong(HistoryWatch::events).sum())
          .withNote(WHILE_STALLED, whileStalled.toJson());
    }
  }

  private static void abortAfterLast(AtomicInteger behind, Measurement measurement) {
    if (behind.decrementAndGet() == 0) {
      measurement.abort();
    }
  }

  /** Keys that nobody writes. */
  private KeySpace idle(int watchers) {
    return new KeySpace(given.keys().prefix() + "idle/", watchers, 0, 1);
  }

  /**
   * An operation is a revision that the watcher passed, measured from the opening of its watch to
   * the event that ends the history. The latency is that of puts meanwhile; before, the same puts
   * are measured without.
   */
  LoadReport behind(Load.WatchBehind load) throws InterruptedException {
    try (Connections connections = new Connections(given.target())) {
      WrittenHistory history = new WrittenHistory(connections, given.keys(), load);
      long first = history.firstRevision();
      PutsBeside puts = PutsBeside.begun(connections, given.among(history.others()), load.rate());
      Measurement replay = puts.during(Duration.ZERO, REPLAY_MAX);
      HistoryWatch watch = new HistoryWatch(puts.tally());
      watch.whenComplete(replay::abort);
      watch.open(connections, AwaitedWatch.all(history.watched()).setStartRevision(first).build());
      replay.run();
      if (!watch.hasBegun()) {
        throw new LoadFailure("the watch never came to the end: " + puts.tally().errors());
      }
      LoadReport report = puts.finish(load.name(), replay);
      return report.withOperations(load.revisions()).withNote(EVENTS, watch.events());
    }
  }
}
