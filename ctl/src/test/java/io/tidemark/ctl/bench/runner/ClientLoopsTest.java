package io.tidemark.ctl.bench.runner;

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
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchTarget;
import io.tidemark.ctl.bench.client.ClientLoops;
import io.tidemark.ctl.bench.report.BenchPhases;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import io.tidemark.ctl.bench.report.Measurement;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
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

  private final FakeKvService puts = new FakeKvService();
  private final BenchKeySpace keys = new BenchKeySpace("p/", 100, 16, 1);
  private final LatencyRecorder tally = new LatencyRecorder();
  private Server server = NettyServerBuilder.forPort(0).build();

  @BeforeEach
  void start() throws IOException {
    server = LoopbackServer.start(puts);
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private BenchTarget target() {
    return LoopbackServer.target(server);
  }

  @Test
  void everyAttemptIsCountedOnceAndNoneIsRepeated() throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(target())) {
      ClientLoops loop =
          new ClientLoops(
              connections,
              tally,
              List.of(
                  new BenchOperations.Put(keys, keys.random(0)),
                  new BenchOperations.Put(keys, keys.random(1))),
              0);
      loop.start();
      assertTrue(puts.hundred.await(20, TimeUnit.SECONDS));
      assertEquals(0, loop.stop(GRACE_NANOS));
    }
    tally.sample(1);
    int attempts = puts.attempts.get();
    assertEquals(Map.of("UNAVAILABLE: every tenth", attempts / 10L), tally.errors());
    assertEquals(attempts - attempts / 10, tally.count());
  }

  @Test
  void callsWithoutAnAnswerAreReported() throws InterruptedException {
    puts.silent = true;
    try (BenchChannelPool connections = new BenchChannelPool(target())) {
      ClientLoops loop =
          new ClientLoops(
              connections, tally, List.of(new BenchOperations.Put(keys, keys.random(0))), 0);
      loop.start();
      assertEquals(1, loop.stop(1));
    }
  }

  /** One caller, a put each 10 ms, the first of which takes 300: thirty more were due by then. */
  @Test
  void atARateTimeCountsFromWhenAnOperationWasDue() throws InterruptedException {
    puts.firstTakesMillis = 300;
    try (BenchChannelPool connections = new BenchChannelPool(target())) {
      ClientLoops loop =
          new ClientLoops(
              connections, tally, List.of(new BenchOperations.Put(keys, keys.random(0))), 100);
      loop.start();
      assertTrue(puts.hundred.await(20, TimeUnit.SECONDS));
      assertEquals(0, loop.stop(GRACE_NANOS));
    }
    tally.sample(1);
    assertTrue(tally.latency().p90() >= 150, () -> "p90 " + tally.latency().p90());
  }

  /** The same of the puts that go on beside other loads. */
  @Test
  void pacedPutsThatFindNoWriterAreSentLateAndCountAsLate() throws InterruptedException {
    puts.firstTakesMillis = 300;
    try (BenchChannelPool connections = new BenchChannelPool(target())) {
      RateLimitedPuts paced = new RateLimitedPuts(connections, keys, 1, 100, tally);
      paced.start();
      assertTrue(puts.hundred.await(20, TimeUnit.SECONDS));
      assertEquals(0, paced.stop(GRACE_NANOS));
    }
    tally.sample(1);
    assertTrue(tally.latency().p90() >= 150, () -> "p90 " + tally.latency().p90());
  }

  @Test
  void putsThatTheEndOfAWindowLeavesWaitingCount() throws InterruptedException {
    BenchPhases phases =
        new BenchPhases(Duration.ZERO, Duration.ofMillis(100), Duration.ofNanos(GRACE_NANOS));
    try (BenchChannelPool connections = new BenchChannelPool(target())) {
      BackgroundPuts beside =
          BackgroundPuts.begun(
              connections,
              new BenchConfig(target(), keys, phases, MeasurementListener.ignored()),
              1_000);
      puts.eachTakesMillis = 400;
      Measurement during = beside.during(Duration.ZERO, phases.measured());
      during.run();
      BenchReport report = beside.finish("held up", during);
      assertTrue(report.latency().max() >= 399, report::toText);
      assertFalse(report.notes().containsKey(BenchRunner.UNFINISHED), report::toText);
    }
  }

  @Test
  void theWindowIsMeasured() throws InterruptedException {
    StringBuilder seen = new StringBuilder();
    MeasurementListener window =
        new MeasurementListener() {
          @Override
          public void opened() {
            try {
              seen.append("warm: ").append(puts.hundred.await(20, TimeUnit.SECONDS)).append(';');
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
          }

          @Override
          public void closed() {
            seen.append("closed");
          }
        };
    BenchPhases phases = BenchPhases.of(Duration.ofMillis(1), Duration.ofMillis(300));
    BenchReport report =
        new BenchRunner(target(), keys, phases, window).run(new BenchWorkload.Put(4));
    assertEquals("warm: true;closed", seen.toString());
    assertEquals("put", report.load());
    assertEquals(1, report.series().size());
    assertEquals(report.operations(), report.series().get(0).operations());
    assertTrue(report.seconds() >= 0.3);
  }

  /** Refuses every tenth put. */
  private static final class FakeKvService extends KVGrpc.KVImplBase {
    private final AtomicInteger attempts = new AtomicInteger();
    private final CountDownLatch hundred = new CountDownLatch(100);
    private volatile boolean silent;
    private volatile long firstTakesMillis;
    private volatile long eachTakesMillis;

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      if (silent) {
        return;
      }
      hundred.countDown();
      int attempt = attempts.incrementAndGet();
      long millis = Math.max(attempt == 1 ? firstTakesMillis : 0, eachTakesMillis);
      if (millis > 0) {
        CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS)
            .execute(() -> answer(observer));
        return;
      }
      if (attempt % 10 == 0) {
        observer.onError(Status.UNAVAILABLE.withDescription("every tenth").asRuntimeException());
        return;
      }
      answer(observer);
    }

    private static void answer(StreamObserver<PutResponse> observer) {
      observer.onNext(PutResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }
}
