package io.tidemark.tools.bench.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.MeasurementListener;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ClusterEventWorkloadRunnerTest {
  private final FakeKvService kvService = new FakeKvService();
  private Server server = NettyServerBuilder.forPort(0).build();

  @BeforeEach
  void start() throws IOException {
    server = LoopbackServer.start(kvService);
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private BenchReport run(Duration measured, ClusterEvent event) throws InterruptedException {
    BenchTarget benchTarget = LoopbackServer.target(server);
    BenchKeySpace keys = new BenchKeySpace("p/", 10, 16, 1);
    return new BenchRunner(
            benchTarget, keys, BenchPhases.of(Duration.ZERO, measured), MeasurementListener.noop())
        .run(new BenchWorkload.DuringEvent("flood", 500, event));
  }

  @Test
  void putsAreMeasuredForAsLongAsTheEventTakes() throws InterruptedException {
    BenchReport report =
        run(
            Duration.ofMillis(10),
            () -> {
              kvService.arrived.drainPermits();
              kvService.arrived.acquire(100);
            });
    assertEquals("flood", report.workload());
    assertEquals(Map.of(), report.errors());
    double event =
        Double.parseDouble(String.valueOf(report.notes().get(BenchReport.EVENT_SECONDS)));
    assertTrue(report.seconds() > event - 0.01, report::toText);
    assertTrue(report.notes().containsKey(BenchReport.P99_RATIO), report::toText);
  }

  @Test
  void shortEventIsMeasuredForRequestedDuration() throws InterruptedException {
    BenchReport report = run(Duration.ofMillis(300), () -> {});
    assertTrue(report.seconds() > 0.29, report::toText);
  }

  @Test
  void failingEventFailsWorkload() {
    ClusterEvent failing =
        () -> {
          throw new BenchException("no leader");
        };
    BenchException failure =
        assertThrows(BenchException.class, () -> run(Duration.ofMillis(10), failing));
    assertEquals("flood: no leader", failure.getMessage());
  }

  private static final class FakeKvService extends KVGrpc.KVImplBase {
    /** Gains one permit per put received. */
    private final Semaphore arrived = new Semaphore(0);

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      arrived.release();
      observer.onNext(PutResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }
}
