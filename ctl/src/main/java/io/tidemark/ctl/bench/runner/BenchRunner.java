package io.tidemark.ctl.bench.runner;

import io.grpc.Status;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.client.BenchOperation;
import io.tidemark.ctl.bench.client.BenchTarget;
import io.tidemark.ctl.bench.client.ClientLoops;
import io.tidemark.ctl.bench.report.BenchPhases;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import io.tidemark.ctl.bench.report.Measurement;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.report.ReportJson;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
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
 * <p>Thread: one at a time. Failure: {@link BenchException} when the load can't begin; errors of
 * single operations are part of the report.
 */
public final class BenchRunner {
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

  private final BenchConfig given;

  public BenchRunner(
      BenchTarget target, BenchKeySpace keys, BenchPhases phases, MeasurementListener window) {
    this.given = new BenchConfig(target, keys, phases, window);
  }

  public BenchReport run(BenchWorkload load) throws InterruptedException {
    LatencyRecorder tally = new LatencyRecorder();
    return load.on(
            new BenchWorkload.Visitor<WorkloadTask>() {
              @Override
              public WorkloadTask put(BenchWorkload.Put put) {
                return () ->
                    loop(
                        load,
                        put.by(),
                        tally,
                        i -> new BenchOperations.Put(given.keys(), given.keys().random(i)));
              }

              @Override
              public WorkloadTask range(BenchWorkload.Range range) {
                return () ->
                    loop(
                        load,
                        range.by(),
                        tally,
                        i ->
                            new BenchOperations.Range(given.keys(), given.keys().random(i), range));
              }

              @Override
              public WorkloadTask txn(BenchWorkload.Txn txn) {
                return () ->
                    loop(
                        load,
                        txn.by(),
                        tally,
                        i ->
                            new BenchOperations.Txn(
                                given.keys(), given.keys().random(i), txn.serializable(), tally));
              }

              @Override
              public WorkloadTask mixed(BenchWorkload.Mixed mixed) {
                return () ->
                    loop(
                        load,
                        mixed.by(),
                        tally,
                        i ->
                            new BenchOperations.Mixed(given.keys(), given.keys().random(i), mixed));
              }

              @Override
              public WorkloadTask list(BenchWorkload.PagedList pages) {
                return () ->
                    loop(load, pages.by(), tally, i -> new PagedListOperation(given.keys(), pages));
              }

              @Override
              public WorkloadTask watch(BenchWorkload.Watch watch) {
                return () -> watching(watch, tally);
              }

              @Override
              public WorkloadTask leaseKeepAlive(BenchWorkload.LeaseKeepAlive keepAlive) {
                return () -> leases().keepAlive(keepAlive);
              }

              @Override
              public WorkloadTask leaseChurn(BenchWorkload.LeaseChurn churn) {
                return () ->
                    loop(
                        load,
                        BenchWorkload.Concurrency.closed(churn.callers()),
                        tally,
                        i -> new BenchOperations.LeaseChurn(given.keys(), given.keys().random(i)));
              }

              @Override
              public WorkloadTask leaseExpire(BenchWorkload.LeaseExpire expire) {
                return () -> leases().expire(expire);
              }

              @Override
              public WorkloadTask backup(BenchWorkload.Backup backup) {
                return () -> new BackupWorkloadRunner(given).run(backup);
              }

              @Override
              public WorkloadTask eventful(BenchWorkload.DuringEvent eventful) {
                return () -> new ClusterEventWorkloadRunner(given).run(eventful);
              }

              @Override
              public WorkloadTask watchIdle(BenchWorkload.WatchIdle idle) {
                return () -> watches().idle(idle);
              }

              @Override
              public WorkloadTask watchMove(BenchWorkload.WatchMove move) {
                return () -> watches().move(move);
              }

              @Override
              public WorkloadTask watchStall(BenchWorkload.WatchStall stall) {
                return () -> watches().stall(stall);
              }

              @Override
              public WorkloadTask watchBehind(BenchWorkload.WatchBehind behind) {
                return () -> watches().behind(behind);
              }
            })
        .run();
  }

  private LeaseWorkloadRunner leases() {
    return new LeaseWorkloadRunner(given);
  }

  private WatchWorkloadRunner watches() {
    return new WatchWorkloadRunner(given);
  }

  private interface WorkloadTask {
    BenchReport run() throws InterruptedException;
  }

  /**
   * Puts every key of the key space once, so that reads find something.
   *
   * @param first leaves out those below this number, which are there already
   */
  public void fill(int first) throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target())) {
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
      throw new BenchException("filling the key space: " + ClientLoops.textOf(status), e);
    }
  }

  private BenchReport loop(
      BenchWorkload load,
      BenchWorkload.Concurrency by,
      LatencyRecorder tally,
      IntFunction<BenchOperation> operation)
      throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target())) {
      List<BenchOperation> operations =
          IntStream.range(0, by.callers()).mapToObj(operation).toList();
      ClientLoops loop = new ClientLoops(connections, tally, operations, by.rate());
      Measurement measurement = new Measurement(given.phases(), given.window(), List.of(tally));
      loop.start();
      measurement.run();
      BenchReport report = BenchReport.of(load.name(), measurement, tally);
      long unfinished = loop.stop(given.phases().grace().toNanos());
      return unfinished == 0 ? report : report.withNote(UNFINISHED, unfinished);
    }
  }

  private BenchReport watching(BenchWorkload.Watch watch, LatencyRecorder events)
      throws InterruptedException {
    BenchTarget watched =
        new BenchTarget(watch.watched(), given.target().connections(), given.target().loops());
    try (BenchChannelPool readers = new BenchChannelPool(watched);
        BenchChannelPool writers = new BenchChannelPool(given.target())) {
      LatencyRecorder puts = new LatencyRecorder();
      FanOutWatches streams = new FanOutWatches(events, watch.streams());
      streams.open(readers, given.keys(), watch.streams(), CREATE_TIMEOUT_NANOS);
      RateLimitedPuts paced =
          new RateLimitedPuts(writers, given.keys(), watch.writers(), watch.rate(), puts);
      Measurement measurement =
          new Measurement(given.phases(), given.window(), List.of(events, puts));
      paced.start();
      measurement.run();
      BenchReport report = BenchReport.of(watch.name(), measurement, events);
      Map<String, Long> putErrors = puts.errors();
      report =
          report
              .withNote(
                  PUTS_PER_SECOND, ReportJson.rounded(puts.count() / measurement.seconds(), 1))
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
