package io.tidemark.server.service.maintenance;

import com.codahale.metrics.MetricRegistry;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * Handles {@code Maintenance.Snapshot}. Each backup runs on its own thread, because it blocks on
 * disk I/O and on the client.
 *
 * <p>At most two backups run concurrently; further calls are rejected with "too many requests".
 * Each holds a pinned read view and one chunk. Thread-safe.
 */
public final class SnapshotRpcHandler implements AutoCloseable {
  private static final int MAX_CONCURRENT_SNAPSHOTS = 2;
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final String member;
  private final ServiceContext context;
  private final String storageVersion;
  private final BucketHistogram durationSeconds = BucketHistogram.exponential(0.01, 2, 17);

  @GuardedBy("this")
  private final Set<SnapshotCall> running = new HashSet<>();

  @GuardedBy("this")
  private boolean closed;

  /**
   * Creates the handler.
   *
   * @param registry receives the histogram of snapshot durations
   */
  public SnapshotRpcHandler(
      ServiceContext context, String member, String storageVersion, MetricRegistry registry) {
    registry.register("etcd_disk_backend_snapshot_duration_seconds", durationSeconds);
    this.member = member;
    this.context = context;
    this.storageVersion = storageVersion;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry.add(
        MaintenanceGrpc.getSnapshotMethod(),
        context.asRoot((request, responder) -> startSnapshot(responder)));
  }

  /** Starts streaming a backup of the latest applied state. Does not block. */
  private void startSnapshot(Responder responder) {
    SnapshotCall call = new SnapshotCall(responder, storageVersion);
    synchronized (this) {
      if (closed) {
        responder.fail(EtcdError.STOPPED);
        return;
      }
      if (running.size() >= MAX_CONCURRENT_SNAPSHOTS) {
        responder.fail(EtcdError.TOO_MANY_REQUESTS);
        return;
      }
      running.add(call);
    }
    DaemonThreads.create("tidemark-" + member + "-backup", () -> run(call)).start();
  }

  private void run(SnapshotCall call) {
    long startNanos = System.nanoTime();
    try {
      call.run(context.store());
    } finally {
      durationSeconds.observe((System.nanoTime() - startNanos) / 1e9);
      synchronized (this) {
        running.remove(call);
        notifyAll();
      }
    }
  }

  /** Fails all calls and waits up to two seconds for them to release their read views. */
  @Override
  public synchronized void close() {
    closed = true;
    running.forEach(SnapshotCall::stop);
    long deadline = System.nanoTime() + SHUTDOWN_TIMEOUT.toNanos();
    try {
      for (long remainingMillis = SHUTDOWN_TIMEOUT.toMillis();
          !running.isEmpty() && remainingMillis > 0; ) {
        wait(remainingMillis);
        remainingMillis = Duration.ofNanos(deadline - System.nanoTime()).toMillis();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
