package io.tidemark.server.service.maintenance;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.ReadCall;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Handles {@code Maintenance.Snapshot}. Backups have their own two threads, because they block on
 * disk I/O. They never wait for a client; see {@link SnapshotCall}. Thread-safe.
 */
public final class SnapshotRpcHandler implements AutoCloseable {
  private static final int THREADS = 2;
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final FairExecutor executor;
  private final ServiceContext context;
  private final String storageVersion;
  private final BucketHistogram durationSeconds = BucketHistogram.exponential(0.01, 2, 17);

  /**
   * Creates the handler.
   *
   * @param registry receives the histogram of snapshot durations
   */
  public SnapshotRpcHandler(
      ServiceContext context, String member, String storageVersion, MetricRegistry registry) {
    registry.register("etcd_disk_backend_snapshot_duration_seconds", durationSeconds);
    this.executor = new FairExecutor("tidemark-" + member + "-backup-", THREADS);
    this.context = context;
    this.storageVersion = storageVersion;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry.add(
        MaintenanceGrpc.getSnapshotMethod(),
        context.asRoot((request, responder) -> submit(responder)));
  }

  private void submit(Responder responder) {
    ReadCall.submit(executor, responder, () -> start(responder));
  }

  private void start(Responder responder) {
    // The user may have lost the root role while the call waited.
    EtcdError rejection =
        context.authorizer().authorize(responder, RequiredPermission.ADMIN).rejection();
    if (rejection != null) {
      responder.fail(rejection);
      return;
    }
    SnapshotCall call;
    try (ReadView view = context.store().completeView()) {
      if (view == null) {
        responder.fail(EtcdError.STANDBY_LOADING);
        return;
      }
      call = new SnapshotCall(executor, responder, view, storageVersion);
    }
    call.start(durationSeconds);
  }

  /** Fails the running calls and waits up to two seconds for them to release their read views. */
  @Override
  public void close() {
    executor.shutdownNow();
    executor.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }
}
