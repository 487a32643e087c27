package io.tidemark.tools.bench.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import io.tidemark.tools.bench.workload.BenchWorkload;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LeaseWorkloadRunnerTest {
  private static final BenchKeySpace KEYS = new BenchKeySpace("p/", 10, 16, 1);

  private final FakeLeaseService fakeLeaseService = new FakeLeaseService();
  private final FakeKvService kvService = new FakeKvService();
  private Server server = NettyServerBuilder.forPort(0).build();

  @BeforeEach
  void start() throws IOException {
    server = LoopbackServer.start(fakeLeaseService, kvService);
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private BenchReport run(BenchWorkload workload) throws InterruptedException {
    BenchTarget benchTarget = LoopbackServer.target(server);
    BenchPhases benchPhases = BenchPhases.of(Duration.ZERO, Duration.ofMillis(400));
    return new BenchRunner(benchTarget, KEYS, benchPhases, MeasurementListener.noop())
        .run(workload);
  }

  @Test
  void everyLeaseGetsKeyIsRenewedAndRevoked() throws InterruptedException {
    BenchReport report = run(new BenchWorkload.LeaseKeepAlive(20, 4, 60, Duration.ZERO));
    assertEquals(Map.of(), report.errors());
    assertTrue(report.operations() > 0);
    assertEquals(20L, report.notes().get(LeaseWorkloadRunner.ALIVE_AFTERWARDS));
    assertEquals(20, fakeLeaseService.granted.size());
    assertEquals(fakeLeaseService.granted, new TreeSet<>(kvService.leases.values()));
    assertEquals(20, kvService.leases.size());
    assertEquals(fakeLeaseService.granted, fakeLeaseService.renewed);
    assertEquals(Set.of(), fakeLeaseService.alive);
  }

  @Test
  void keepAlivesRespectInterval() throws InterruptedException {
    long startNanos = System.nanoTime();
    BenchReport report = run(new BenchWorkload.LeaseKeepAlive(10, 2, 60, Duration.ofMillis(100)));
    long intervals = Duration.ofNanos(System.nanoTime() - startNanos).toMillis() / 100;
    assertEquals(Map.of(), report.errors());
    assertTrue(report.operations() > 0, report::toText);
    assertTrue(fakeLeaseService.renewals.get() <= 10 * (intervals + 1), report::toText);
  }

  @Test
  void expiredLeaseCountsAsError() throws InterruptedException {
    fakeLeaseService.reportExpired = true;
    BenchReport report = run(new BenchWorkload.LeaseKeepAlive(4, 2, 60, Duration.ofMillis(50)));
    assertEquals(0, report.operations());
    assertEquals(Set.of(KeepAliveGenerator.LEASE_GONE_ERROR), report.errors().keySet());
  }

  @Test
  void rejectsMoreStreamsThanLeases() {
    assertThrows(
        IllegalArgumentException.class,
        () -> new BenchWorkload.LeaseKeepAlive(3, 4, 60, Duration.ofSeconds(1)));
  }

  private static final class FakeKvService extends KVGrpc.KVImplBase {
    private final Map<ByteString, Long> leases = new ConcurrentHashMap<>();

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      leases.put(request.getKey(), request.getLease());
      observer.onNext(PutResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }

  /** A Lease service whose leases never expire. */
  private static final class FakeLeaseService extends LeaseGrpc.LeaseImplBase {
    private final Set<Long> granted = ConcurrentHashMap.newKeySet();
    private final Set<Long> alive = ConcurrentHashMap.newKeySet();
    private final Set<Long> renewed = ConcurrentHashMap.newKeySet();
    private final AtomicInteger renewals = new AtomicInteger();
    private volatile boolean reportExpired;

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
      granted.add(request.getID());
      alive.add(request.getID());
      observer.onNext(LeaseGrantResponse.getDefaultInstance());
      observer.onCompleted();
    }

    @Override
    public void leaseRevoke(
        LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
      alive.remove(request.getID());
      observer.onNext(LeaseRevokeResponse.getDefaultInstance());
      observer.onCompleted();
    }

    @Override
    public void leaseLeases(
        LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> observer) {
      LeaseLeasesResponse.Builder all = LeaseLeasesResponse.newBuilder();
      all.addLeases(LeaseStatus.newBuilder().setID(1)); // a lease of another client
      alive.forEach(id -> all.addLeases(LeaseStatus.newBuilder().setID(id)));
      observer.onNext(all.build());
      observer.onCompleted();
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> observer) {
      return new StreamObserver<>() {
        @Override
        public void onNext(LeaseKeepAliveRequest request) {
          renewed.add(request.getID());
          renewals.incrementAndGet();
          observer.onNext(
              LeaseKeepAliveResponse.newBuilder()
                  .setID(request.getID())
                  .setTTL(reportExpired ? 0 : 60)
                  .build());
        }

        @Override
        public void onError(Throwable failure) {
          // The benchmark cancels the stream when it ends.
        }

        @Override
        public void onCompleted() {
          observer.onCompleted();
        }
      };
    }
  }
}
