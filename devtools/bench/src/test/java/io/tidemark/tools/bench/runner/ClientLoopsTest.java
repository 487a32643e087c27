package io.tidemark.tools.bench.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.client.ClientLoops;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencyRecorder;
import io.tidemark.tools.bench.report.Measurement;
import io.tidemark.tools.bench.report.MeasurementListener;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ClientLoopsTest {
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final FakeKvService kvService = new FakeKvService();
  private final BenchKeySpace keys = new BenchKeySpace("p/", 100, 16, 1);
  private final LatencyRecorder recorder = new LatencyRecorder();
  private Server server = NettyServerBuilder.forPort(0).build();

  @BeforeEach
  void start() throws IOException {
    server = LoopbackServer.start(kvService);
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private BenchTarget target() {
    return LoopbackServer.target(server);
  }

  @Test
  void countsEveryAttemptOnceWithoutRetrying() throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(target())) {
      ClientLoops loop =
          new ClientLoops(
              benchChannelPool,
              recorder,
              List.of(
                  new BenchOperations.Put(keys, keys.random(0)),
                  new BenchOperations.Put(keys, keys.random(1))),
              0);
      loop.start();
      assertTrue(kvService.hundredPuts.await(20, TimeUnit.SECONDS));
      assertEquals(0, loop.stop(GRACE_NANOS));
    }
    recorder.sample(1);
    int attempts = kvService.attempts.get();
    assertEquals(Map.of("UNAVAILABLE: every tenth", attempts / 10L), recorder.errors());
    assertEquals(attempts - attempts / 10, recorder.count());
  }

  @Test
  void stopReportsCallsStillInFlight() throws InterruptedException {
    kvService.unresponsive = true;
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(target())) {
      ClientLoops loop =
          new ClientLoops(
              benchChannelPool,
              recorder,
              List.of(new BenchOperations.Put(keys, keys.random(0))),
              0);
      loop.start();
      assertEquals(1, loop.stop(1));
    }
  }

  /** One client sends a put every 10 ms. The first put takes 300 ms, which delays the next 30. */
  @Test
  void fixedRateLatencyCountsFromScheduledTime() throws InterruptedException {
    kvService.firstDelayMillis = 300;
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(target())) {
      ClientLoops loop =
          new ClientLoops(
              benchChannelPool,
              recorder,
              List.of(new BenchOperations.Put(keys, keys.random(0))),
              100);
      loop.start();
      assertTrue(kvService.hundredPuts.await(20, TimeUnit.SECONDS));
      assertEquals(0, loop.stop(GRACE_NANOS));
    }
    recorder.sample(1);
    assertTrue(recorder.latency().p90() >= 150, () -> "p90 " + recorder.latency().p90());
  }

  /** Background puts are also measured from their scheduled time. */
  @Test
  void rateLimitedPutLatencyIncludesWaitForWriter() throws InterruptedException {
    kvService.firstDelayMillis = 300;
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(target())) {
      RateLimitedPuts putGenerator = new RateLimitedPuts(benchChannelPool, keys, 1, 100, recorder);
      putGenerator.start();
      assertTrue(kvService.hundredPuts.await(20, TimeUnit.SECONDS));
      assertEquals(0, putGenerator.stop(GRACE_NANOS));
    }
    recorder.sample(1);
    assertTrue(recorder.latency().p90() >= 150, () -> "p90 " + recorder.latency().p90());
  }

  @Test
  void latencyIncludesPutsInFlightAtWindowEnd() throws InterruptedException {
    BenchPhases benchPhases =
        new BenchPhases(Duration.ZERO, Duration.ofMillis(100), Duration.ofNanos(GRACE_NANOS));
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(target())) {
      BackgroundPuts backgroundPuts =
          BackgroundPuts.start(
              benchChannelPool,
              new BenchConfig(target(), keys, benchPhases, MeasurementListener.noop()),
              1_000);
      kvService.delayMillis = 400;
      Measurement measurement =
          backgroundPuts.newMeasurement(Duration.ZERO, benchPhases.measured());
      measurement.run();
      BenchReport report = backgroundPuts.finish("delayed", measurement);
      assertTrue(report.latencySummary().max() >= 399, report::toText);
      assertFalse(report.notes().containsKey(BenchRunner.UNFINISHED), report::toText);
    }
  }

  @Test
  void reportsMeasurementWindowAndNotifiesListener() throws InterruptedException {
    StringBuilder calls = new StringBuilder();
    MeasurementListener listener =
        new MeasurementListener() {
          @Override
          public void onStart() {
            try {
              calls
                  .append("warm: ")
                  .append(kvService.hundredPuts.await(20, TimeUnit.SECONDS))
                  .append(';');
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
          }

          @Override
          public void onEnd() {
            calls.append("closed");
          }
        };
    BenchPhases benchPhases = BenchPhases.of(Duration.ofMillis(1), Duration.ofMillis(300));
    BenchReport report =
        new BenchRunner(target(), keys, benchPhases, listener).run(new BenchWorkload.Put(4));
    assertEquals("warm: true;closed", calls.toString());
    assertEquals("put", report.workload());
    assertEquals(1, report.series().size());
    assertEquals(report.operations(), report.series().get(0).operations());
    assertTrue(report.seconds() >= 0.3);
  }

  /** Rejects every tenth put. */
  private static final class FakeKvService extends KVGrpc.KVImplBase {
    private final AtomicInteger attempts = new AtomicInteger();
    private final CountDownLatch hundredPuts = new CountDownLatch(100);
    private volatile boolean unresponsive;
    private volatile long firstDelayMillis;
    private volatile long delayMillis;

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      if (unresponsive) {
        return;
      }
      hundredPuts.countDown();
      int attempt = attempts.incrementAndGet();
      long millis = Math.max(attempt == 1 ? firstDelayMillis : 0, delayMillis);
      if (millis > 0) {
        CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS)
            .execute(() -> respond(observer));
        return;
      }
      if (attempt % 10 == 0) {
        observer.onError(Status.UNAVAILABLE.withDescription("every tenth").asRuntimeException());
        return;
      }
      respond(observer);
    }

    private static void respond(StreamObserver<PutResponse> observer) {
      observer.onNext(PutResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }
}
