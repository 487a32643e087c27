package io.tidemark.server.service.maintenance;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Handles {@code Maintenance.Snapshot}. Backups have their own two threads, because they block on
 * disk I/O and on the client. Further calls wait for those that are working, but not for slow
 * clients; see {@link SnapshotCall}. Thread-safe.
 */
public final class SnapshotRpcHandler implements AutoCloseable {
  private static final int MAX_CONCURRENT_SNAPSHOTS = 2;
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final FairExecutor executor;
  private final ServiceContext context;
  private final String storageVersion;
  private final BucketHistogram durationSeconds = BucketHistogram.exponential(0.01, 2, 17);

  /** The calls that wait for a thread. */
  private final Set<SnapshotCall> queued = ConcurrentHashMap.newKeySet();

  /** The calls that are between two turns, and hold a view. */
  private final Set<SnapshotCall> suspended = ConcurrentHashMap.newKeySet();

  /**
   * Creates the handler.
   *
   * @param registry receives the histogram of snapshot durations
   */
  public SnapshotRpcHandler(
      ServiceContext context, String member, String storageVersion, MetricRegistry registry) {
    registry.register("etcd_disk_backend_snapshot_duration_seconds", durationSeconds);
    this.executor = new FairExecutor("tidemark-" + member + "-backup-", MAX_CONCURRENT_SNAPSHOTS);
    this.context = context;
    this.storageVersion = storageVersion;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry.add(
        MaintenanceGrpc.getSnapshotMethod(),
        context.asRoot((request, responder) -> submit(responder)));
  }

  private void submit(Responder responder) {
    SnapshotCall call = new SnapshotCall(this, responder, context.store(), storageVersion);
    queued.add(call);
    responder.setOnReadyHandler(call::signal);
    responder.setOnDoneHandler(
        () -> {
          queued.remove(call);
          call.signal();
        });
    ReadHandler.submit(executor, responder, () -> start(call, responder));
  }

  /** Starts a backup of the latest applied state. */
  private void start(SnapshotCall call, Responder responder) {
    queued.remove(call);
    // The user may have lost the root role while the call waited.
    EtcdError rejection =
        context.authorizer().authorize(responder, RequiredPermission.ADMIN).rejection();
    if (rejection != null) {
      responder.fail(rejection);
      return;
    }
    runTurn(call);
  }

  private void runTurn(SnapshotCall call) {
    queued.remove(call);
    suspended.remove(call);
    if (call.runTurn()) {
      durationSeconds.observe(call.elapsedNanos() / 1e9);
    } else {
      suspended.add(call);
      call.suspend();
    }
  }

  /** Queues the next turn, even of a call that is done, which has yet to release its view. */
  void resume(SnapshotCall call, Flow flow) {
    queued.add(call);
    try {
      executor.execute(
          new FairExecutor.Task(flow, FairExecutor.TASK_OVERHEAD_BYTES, null, () -> runTurn(call)));
    } catch (RejectedExecutionException stopped) {
      // The call is still suspended, so close() ends it.
    }
  }

  boolean hasQueuedCalls() {
    return !queued.isEmpty();
  }

  /** Fails the running calls and waits up to two seconds for them to release their read views. */
  @Override
  public void close() {
    executor.shutdownNow();
    executor.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    suspended.forEach(SnapshotCall::stop);
  }
}
