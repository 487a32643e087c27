package io.tidemark.ctl.bench.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
final class SnapshotDownloadLoopTest {
  private final LatencyRecorder tally = new LatencyRecorder();

  /** How many were taken when {@code begun} had begun, and the stream was stopped. */
  private long taken(boolean endless, int begun) throws Exception {
    FakeMaintenanceService backups = new FakeMaintenanceService(endless);
    Server server = LoopbackServer.start(backups);
    try (BenchChannelPool connections = new BenchChannelPool(LoopbackServer.target(server))) {
      SnapshotDownloadLoop stream = new SnapshotDownloadLoop(connections, tally);
      stream.start();
      backups.begun.acquire(begun);
      stream.stop();
      return stream.taken();
    } finally {
      server.shutdownNow();
    }
  }

  @Test
  void oneBackupIsTakenAfterTheOther() throws Exception {
    long taken = taken(false, 10);
    assertTrue(taken >= 9, () -> taken + " taken");
    assertEquals(Map.of(), tally.errors());
  }

  /** That of a large store takes minutes. */
  @Test
  void nobodyWaitsForTheLastOne() throws Exception {
    assertEquals(0, taken(true, 1));
    assertEquals(Map.of(), tally.errors());
  }

  private static final class FakeMaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
    private final boolean endless;
    private final Semaphore begun = new Semaphore(0);

    FakeMaintenanceService(boolean endless) {
      this.endless = endless;
    }

    @Override
    public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
      begun.release();
      observer.onNext(SnapshotResponse.newBuilder().setBlob(ByteString.copyFromUtf8("x")).build());
      if (!endless) {
        observer.onCompleted();
      }
    }
  }
}
