package io.tidemark.tools.bench.runner;

import io.grpc.Status;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.client.BenchOperation;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.client.ClientLoops;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencyRecorder;
import io.tidemark.tools.bench.report.Measurement;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.report.ReportJson;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Runs one workload against running servers, blocking for the warm-up, the measurement window and
 * the grace period.
 *
 * <p>Not thread-safe. Throws {@link BenchException} if the workload cannot start; errors of
 * individual operations are counted in the report.
 */
public final class BenchRunner {
  static final String UNFINISHED = "unfinished";
  static final String PUTS_PER_SECOND = "puts_per_second";
  static final String PUT_LATENCY = "put_latency_ms";
  static final String UNDELIVERED = "events_undelivered";

  private static final int MAX_FILL_TXN_PUTS = 100;

  /**
   * The maximum value bytes per transaction of {@link #fill}, below the servers' default request
   * limit of 1.5 MiB. A larger value is sent on its own and needs a server with a higher limit.
   */
  private static final int MAX_FILL_TXN_BYTES = 1 << 20;

  // Filling the key space is pipelined, so that the member can batch several transactions into one
  // log entry and one fsync.
  private static final int MAX_FILL_TXNS_IN_FLIGHT = 16;
  private static final Duration FILL_TIMEOUT = Duration.ofSeconds(20);

  /** The most puts, and the most gets, that the steady load has in flight. */
  static final int STEADY_CLIENTS = 100;

  private final BenchConfig config;

  public BenchRunner(
      BenchTarget benchTarget,
      BenchKeySpace keys,
      BenchPhases benchPhases,
      MeasurementListener listener) {
    this.config = new BenchConfig(benchTarget, keys, benchPhases, listener);
  }

  public BenchReport run(BenchWorkload workload) throws InterruptedException {
    LatencyRecorder recorder = new LatencyRecorder();
    return workload
        .accept(
            new BenchWorkload.Visitor<WorkloadTask>() {
              @Override
              public WorkloadTask visitPut(BenchWorkload.Put put) {
                return () ->
                    runClientLoops(
                        workload,
                        put.concurrency(),
                        recorder,
                        i -> new BenchOperations.Put(config.keys(), config.keys().random(i)));
              }

              @Override
              public WorkloadTask visitRange(BenchWorkload.Range range) {
                return () ->
                    runClientLoops(
                        workload,
                        range.concurrency(),
                        recorder,
                        i ->
                            new BenchOperations.Range(
                                config.keys(), config.keys().random(i), range));
              }

              @Override
              public WorkloadTask visitTxn(BenchWorkload.Txn txn) {
                return () ->
                    runClientLoops(
                        workload,
                        txn.concurrency(),
                        recorder,
                        i ->
                            new BenchOperations.Txn(
                                config.keys(),
                                config.keys().random(i),
                                txn.serializable(),
                                recorder));
              }

              @Override
              public WorkloadTask visitMixed(BenchWorkload.Mixed mixed) {
                return () ->
                    runClientLoops(
                        workload,
                        mixed.concurrency(),
                        recorder,
                        i ->
                            new BenchOperations.Mixed(
                                config.keys(), config.keys().random(i), mixed));
              }

              @Override
              public WorkloadTask visitSteady(BenchWorkload.Steady steady) {
                return () -> runSteady(steady, recorder);
              }

              @Override
              public WorkloadTask visitKubernetes(BenchWorkload.Kubernetes kubernetes) {
                return () -> new KubernetesWorkloadRunner(config).run(kubernetes);
              }

              @Override
              public WorkloadTask visitPagedList(BenchWorkload.PagedList pagedList) {
                return () ->
                    runClientLoops(
                        workload,
                        pagedList.concurrency(),
                        recorder,
                        i -> new PagedListOperation(config.keys(), pagedList));
              }

              @Override
              public WorkloadTask visitWatch(BenchWorkload.Watch watch) {
                return () -> runWatch(watch, recorder);
              }

              @Override
              public WorkloadTask visitNoisyNeighbor(BenchWorkload.NoisyNeighbor noisy) {
                return () -> runNoisyNeighbor(noisy, recorder);
              }

              @Override
              public WorkloadTask visitDuringEvent(BenchWorkload.DuringEvent duringEvent) {
                return () -> new ClusterEventWorkloadRunner(config).run(duringEvent);
              }
            })
        .run();
  }

  private interface WorkloadTask {
    BenchReport run() throws InterruptedException;
  }

  /** Writes every key of the key space once, so that reads find a value. */
  public void fill() throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget())) {
      SplittableRandom random = config.keys().random(-1);
      Queue<Future<?>> inFlight = new ArrayDeque<>(MAX_FILL_TXNS_IN_FLIGHT);
      int putsThatFit = MAX_FILL_TXN_BYTES / Math.max(1, config.keys().valueBytes());
      int puts = Math.max(1, Math.min(putsThatFit, MAX_FILL_TXN_PUTS));
      for (int from = 0; from < config.keys().size(); from += puts) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = from; i < Math.min(from + puts, config.keys().size()); i++) {
          txn.addSuccess(
              RequestOp.newBuilder()
                  .setRequestPut(
                      PutRequest.newBuilder()
                          .setKey(config.keys().key(i))
                          .setValue(config.keys().randomValue(random))));
        }
        if (inFlight.size() == MAX_FILL_TXNS_IN_FLIGHT) {
          inFlight.remove().get();
        }
        inFlight.add(
            KVGrpc.newFutureStub(benchChannelPool.channel(0, from))
                .withDeadlineAfter(FILL_TIMEOUT)
                .txn(txn.build()));
      }
      for (Future<?> txn : inFlight) {
        txn.get();
      }
    } catch (ExecutionException e) {
      Status status = Status.fromThrowable(e);
      throw new BenchException(
          "failed to fill the key space: " + ClientLoops.formatStatus(status), e);
    }
  }

  private BenchReport runClientLoops(
      BenchWorkload workload,
      BenchWorkload.Concurrency concurrency,
      LatencyRecorder recorder,
      IntFunction<BenchOperation> operationFactory)
      throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget())) {
      List<BenchOperation> operations =
          IntStream.range(0, concurrency.clients()).mapToObj(operationFactory).toList();
      ClientLoops loops =
          new ClientLoops(benchChannelPool, recorder, operations, concurrency.rate());
      Measurement measurement =
          new Measurement(config.benchPhases(), config.listener(), List.of(recorder));
      loops.start();
      measurement.run();
      BenchReport report = BenchReport.of(workload.name(), measurement, recorder);
      long unfinished = loops.stop(config.benchPhases().grace().toNanos());
      return unfinished == 0 ? report : report.withNote(UNFINISHED, unfinished);
    }
  }

  private BenchReport runSteady(BenchWorkload.Steady workload, LatencyRecorder puts)
      throws InterruptedException {
    BenchKeySpace keys = config.keys().halfCompressible(0);
    BenchWorkload.Range get = new BenchWorkload.Range(STEADY_CLIENTS, false, 0);
    List<BenchOperation> writers = new ArrayList<>();
    List<BenchOperation> readers = new ArrayList<>();
    for (int i = 0; i < STEADY_CLIENTS; i++) {
      writers.add(new BenchOperations.Put(keys, keys.random(i)));
      readers.add(new BenchOperations.Range(keys, keys.random(STEADY_CLIENTS + i), get));
    }
    try (BenchChannelPool pool =
        new BenchChannelPool(new BenchTarget(config.benchTarget().endpoints(), 1, 1))) {
      // The measurement does not reset this recorder, so a watch lost in the warm-up is an error.
      LatencyRecorder events = new LatencyRecorder();
      new FanOutWatches(events, 1).open(pool, FanOutWatches.prefixRequest(keys).setPrevKv(true), 1);
      LatencyRecorder gets = new LatencyRecorder();
      ClientLoops putLoops = new ClientLoops(pool, puts, writers, workload.rate());
      ClientLoops getLoops = new ClientLoops(pool, gets, readers, workload.rate());
      Measurement measurement =
          new Measurement(config.benchPhases(), config.listener(), List.of(puts, gets));
      // The gets start half an interval later, or each would compete with a put.
      pool.schedule(getLoops::start, 1_000_000_000L / workload.rate() / 2);
      putLoops.start();
      measurement.run();
      long graceNanos = config.benchPhases().grace().toNanos();
      return BenchReport.of(workload.name(), measurement, puts)
          .withErrors(gets.errors())
          .withErrors(events.errors())
          .withNote("get_latency_ms", gets.latency().toJson())
          .withNote(UNFINISHED, putLoops.stop(graceNanos) + getLoops.stop(graceNanos));
    }
  }

  private BenchReport runNoisyNeighbor(BenchWorkload.NoisyNeighbor workload, LatencyRecorder noisy)
      throws InterruptedException {
    BenchKeySpace keys =
        new BenchKeySpace(
            config.keys().prefix() + "noisy/", workload.puts(), workload.valueBytes(), 1);
    try (BenchChannelPool quietChannels = new BenchChannelPool(config.benchTarget());
        BenchChannelPool noisyChannels =
            new BenchChannelPool(new BenchTarget(config.benchTarget().endpoints(), 1, 1))) {
      BackgroundPuts quiet = BackgroundPuts.start(quietChannels, config, workload.rate());
      RateLimitedPuts load = new RateLimitedPuts(noisyChannels, keys, workload.puts(), 0, noisy);
      long startNanos = System.nanoTime();
      load.start();
      Measurement measurement =
          quiet.newMeasurement(config.benchPhases().warmup(), config.benchPhases().measured());
      measurement.run();
      double perSecond = load.acknowledged() * 1e9 / (System.nanoTime() - startNanos);
      BenchReport report = quiet.finish(workload.name(), measurement);
      load.stop(config.benchPhases().grace().toNanos());
      return report
          .withNote("noisy_puts_per_second", ReportJson.round(perSecond, 1))
          .withNote("noisy_errors", noisy.errors());
    }
  }

  private BenchReport runWatch(BenchWorkload.Watch watch, LatencyRecorder events)
      throws InterruptedException {
    BenchTarget watchTarget =
        new BenchTarget(
            watch.watchEndpoints(),
            config.benchTarget().connections(),
            config.benchTarget().eventLoopThreads());
    try (BenchChannelPool readers = new BenchChannelPool(watchTarget);
        BenchChannelPool writers = new BenchChannelPool(config.benchTarget())) {
      LatencyRecorder puts = new LatencyRecorder();
      FanOutWatches streams = new FanOutWatches(events, watch.streams());
      streams.open(readers, FanOutWatches.prefixRequest(config.keys()), watch.streams());
      RateLimitedPuts putGenerator =
          new RateLimitedPuts(writers, config.keys(), watch.writers(), watch.rate(), puts);
      Measurement measurement =
          new Measurement(config.benchPhases(), config.listener(), List.of(events, puts));
      putGenerator.start();
      measurement.run();
      BenchReport report = BenchReport.of(watch.name(), measurement, events);
      Map<String, Long> putErrors = puts.errors();
      report =
          report
              .withNote(PUTS_PER_SECOND, ReportJson.round(puts.count() / measurement.seconds(), 1))
              .withNote(PUT_LATENCY, puts.latency().toJson());
      long unfinished = putGenerator.stop(config.benchPhases().grace().toNanos());
      long missing =
          streams.awaitDelivered(
              putGenerator.acknowledged() * watch.streams(),
              config.benchPhases().grace().toNanos());
      return report
          .withErrors(putErrors)
          .withNote(UNFINISHED, unfinished)
          .withNote(UNDELIVERED, missing);
    }
  }
}
