package io.tidemark.tools.bench.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.report.LatencyRecorder;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
final class SnapshotDownloadLoopTest {
  private final LatencyRecorder recorder = new LatencyRecorder();

  /** Stops the loop once {@code started} downloads have begun, and returns how many completed. */
  private long downloadUntilStarted(boolean endless, int started) throws Exception {
    FakeMaintenanceService service = new FakeMaintenanceService(endless);
    Server server = LoopbackServer.start(service);
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(LoopbackServer.target(server))) {
      SnapshotDownloadLoop stream = new SnapshotDownloadLoop(benchChannelPool, recorder);
      stream.start();
      service.started.acquire(started);
      stream.stop();
      return stream.completedCount();
    } finally {
      server.shutdownNow();
    }
  }

  @Test
  void downloadsSnapshotsBackToBack() throws Exception {
    long completed = downloadUntilStarted(false, 10);
    assertTrue(completed >= 9, () -> completed + " completed");
    assertEquals(Map.of(), recorder.errors());
  }

  /** Stopping must not wait for the download, which takes minutes for a large store. */
  @Test
  void stopCancelsInFlightDownload() throws Exception {
    assertEquals(0, downloadUntilStarted(true, 1));
    assertEquals(Map.of(), recorder.errors());
  }

  private static final class FakeMaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
    private final boolean endless;
    private final Semaphore started = new Semaphore(0);

    FakeMaintenanceService(boolean endless) {
      this.endless = endless;
    }

    @Override
    public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
      started.release();
      observer.onNext(SnapshotResponse.newBuilder().setBlob(ByteString.copyFromUtf8("x")).build());
      if (!endless) {
        observer.onCompleted();
      }
    }
  }
}
