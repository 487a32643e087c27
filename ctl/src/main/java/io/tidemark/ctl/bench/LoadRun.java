package io.tidemark.ctl.bench;

import io.grpc.Status;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Runs one load against running servers. Blocks for warm-up, window and grace.
 *
 * <p>Thread: one at a time. Failure: {@link LoadFailure} when the load can't begin; errors of
 * single operations are part of the report.
 */
public final class LoadRun {
  static final String UNFINISHED = "unfinished";
  static final String PUTS_PER_SECOND = "puts_per_second";
  static final String PUT_LATENCY = "put_latency_ms";
  static final String UNDELIVERED = "events_undelivered";

  private static final int FILL_TXN_PUTS = 100;

  /** Servers take 1.5 MiB in a request. A single value may be longer if they are set up for it. */
  private static final int FILL_TXN_BYTES = 1 << 20;

  // The member writes several of them as one entry, and syncs its log once.
  private static final int FILL_TXNS_UNDER_WAY = 16;
  private static final Duration FILL_DEADLINE = Duration.ofSeconds(20);
  private static final long CREATE_TIMEOUT_NANOS = 30_000_000_000L;

  private final Conditions given;

  public LoadRun(Target target, KeySpace keys, Phases phases, Window window) {
    this.given = new Conditions(target, keys, phases, window);
  }

  public LoadReport run(Load load) throws InterruptedException {
    Tally tally = new Tally();
    return load.on(
            new Load.Cases<Attempt>() {
              @Override
              public Attempt put(Load.Put put) {
                return () ->
                    loop(
                        load,
                        put.by(),
                        tally,
                        i -> new Operations.Put(given.keys(), given.keys().random(i)));
              }

              @Override
              public Attempt range(Load.Range range) {
                return () ->
                    loop(
                        load,
                        range.by(),
                        tally,
                        i -> new Operations.Range(given.keys(), given.keys().random(i), range));
              }

              @Override
              public Attempt txn(Load.Txn txn) {
                return () ->
                    loop(
                        load,
                        txn.by(),
                        tally,
                        i ->
                            new Operations.Txn(
                                given.keys(), given.keys().random(i), txn.serializable(), tally));
              }

              @Override
              public Attempt mixed(Load.Mixed mixed) {
                return () ->
                    loop(
                        load,
                        mixed.by(),
                        tally,
                        i -> new Operations.Mixed(given.keys(), given.keys().random(i), mixed));
              }

              @Override
              public Attempt list(Load.Pages pages) {
                return () -> loop(load, pages.by(), tally, i -> new PageWalk(given.keys(), pages));
              }

              @Override
              public Attempt watch(Load.Watch watch) {
                return () -> watching(watch, tally);
              }

              @Override
              public Attempt leaseKeepAlive(Load.LeaseKeepAlive keepAlive) {
                return () -> leases().keepAlive(keepAlive);
              }

              @Override
              public Attempt leaseChurn(Load.LeaseChurn churn) {
                return () ->
                    loop(
                        load,
                        Load.Callers.closed(churn.callers()),
                        tally,
                        i -> new Operations.LeaseChurn(given.keys(), given.keys().random(i)));
              }

              @Override
              public Attempt leaseExpire(Load.LeaseExpire expire) {
                return () -> leases().expire(expire);
              }

              @Override
              public Attempt backup(Load.Backup backup) {
                return () -> new BackupLoad(given).run(backup);
              }

              @Override
              public Attempt eventful(Load.Eventful eventful) {
                return () -> new EventfulLoad(given).run(eventful);
              }

              @Override
              public Attempt watchIdle(Load.WatchIdle idle) {
                return () -> watches().idle(idle);
              }

              @Override
              public Attempt watchMove(Load.WatchMove move) {
                return () -> watches().move(move);
              }

              @Override
              public Attempt watchStall(Load.WatchStall stall) {
                return () -> watches().stall(stall);
              }

              @Override
              public Attempt watchBehind(Load.WatchBehind behind) {
                return () -> watches().behind(behind);
              }
            })
        .run();
  }

  private LeaseLoads leases() {
    return new LeaseLoads(given);
  }

  private WatchLoads watches() {
    return new WatchLoads(given);
  }

  private interface Attempt {
    LoadReport run() throws InterruptedException;
  }

  /**
   * Puts every key of the key space once, so that reads find something.
   *
   * @param first leaves out those below this number, which are there already
   */
  public void fill(int first) throws InterruptedException {
    try (Connections connections = new Connections(given.target())) {
      SplittableRandom random = given.keys().random(-1);
      Queue<Future<?>> underWay = new ArrayDeque<>(FILL_TXNS_UNDER_WAY);
      int fitting = FILL_TXN_BYTES / Math.max(1, given.keys().valueBytes());
      int puts = Math.max(1, Math.min(fitting, FILL_TXN_PUTS));
      for (int from = first; from < given.keys().size(); from += puts) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = from; i < Math.min(from + puts, given.keys().size()); i++) {
          txn.addSuccess(
              RequestOp.newBuilder()
                  .setRequestPut(
                      PutRequest.newBuilder()
                          .setKey(given.keys().key(i))
                          .setValue(given.keys().randomValue(random))));
        }
        if (underWay.size() == FILL_TXNS_UNDER_WAY) {
          underWay.remove().get();
        }
        underWay.add(
            KVGrpc.newFutureStub(connections.channel(0, from))
                .withDeadlineAfter(FILL_DEADLINE)
                .txn(txn.build()));
      }
      for (Future<?> txn : underWay) {
        txn.get();
      }
    } catch (ExecutionException e) {
      Status status = Status.fromThrowable(e);
      throw new LoadFailure("filling the key space: " + CallerLoops.textOf(status), e);
    }
  }

  private LoadReport loop(Load load, Load.Callers by, Tally tally, IntFunction<Operation> operation)
      throws InterruptedException {
    try (Connections connections = new Connections(given.target())) {
      List<Operation> operations = IntStream.range(0, by.callers()).mapToObj(operation).toList();
      CallerLoops loop = new CallerLoops(connections, tally, operations, by.rate());
      Measurement measurement = new Measurement(given.phases(), given.window(), List.of(tally));
      loop.start();
      measurement.run();
      LoadReport report = LoadReport.of(load.name(), measurement, tally);
      long unfinished = loop.stop(given.phases().grace().toNanos());
      return unfinished == 0 ? report : report.withNote(UNFINISHED, unfinished);
    }
  }

  private LoadReport watching(Load.Watch watch, Tally events) throws InterruptedException {
    Target watched =
        new Target(watch.watched(), given.target().connections(), given.target().loops());
    try (Connections readers = new Connections(watched);
        Connections writers = new Connections(given.target())) {
      Tally puts = new Tally();
      WatchStreams streams = new WatchStreams(events, watch.streams());
      streams.open(readers, given.keys(), watch.streams(), CREATE_TIMEOUT_NANOS);
      PacedPuts paced = new PacedPuts(writers, given.keys(), watch.writers(), watch.rate(), puts);
      Measurement measurement =
          new Measurement(given.phases(), given.window(), List.of(events, puts));
      paced.start();
      measurement.run();
      LoadReport report = LoadReport.of(watch.name(), measurement, events);
      Map<String, Long> putErrors = puts.errors();
      report =
          report
              .withNote(PUTS_PER_SECOND, JsonText.rounded(puts.count() / measurement.seconds(), 1))
              .withNote(PUT_LATENCY, puts.latency().toJson());
      long unfinished = paced.stop(given.phases().grace().toNanos());
      long missing =
          streams.awaitDelivered(
              paced.acknowledged() * watch.streams(), given.phases().grace().toNanos());
      return report
          .withErrors(putErrors)
          .withNote(UNFINISHED, unfinished)
          .withNote(UNDELIVERED, missing);
    }
  }
}
