package io.tidemark.ctl.command.lease;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.LeaseKeepAliveClient;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A lease of this process: renewed in the background, and revoked with its keys when the command
 * ends. A process that is told to end revokes it as well, once the program that runs under the
 * lease has ended. Like etcdctl it doesn't pass the signal on: a terminal's reaches both.
 */
final class LeaseSession implements AutoCloseable {
  private static final long RETRY_MILLIS = 200;

  private final ClusterConnection clusterConnection;
  private final long id;
  private final CountDownLatch lost = new CountDownLatch(1);
  private final CountDownLatch revoked = new CountDownLatch(1);
  private final Thread keepAliveThread;
  private final Thread shutdownHook;

  /** Guarded by this. */
  private @Nullable Process childProcess;

  /** Guarded by this. The process was told to end. */
  private boolean shuttingDown;

  private LeaseSession(ClusterConnection clusterConnection, long id, long ttlSeconds) {
    this.clusterConnection = clusterConnection;
    this.id = id;
    this.keepAliveThread = new Thread(() -> keepAliveLoop(ttlSeconds), "lease");
    this.shutdownHook = new Thread(this::onShutdown, "revoke");
    keepAliveThread.setDaemon(true);
  }

  static LeaseSession grant(ClusterConnection clusterConnection, long ttlSeconds) {
    LeaseGrantResponse granted =
        clusterConnection
            .withCommandTimeout(LeaseGrpc.newBlockingStub(clusterConnection.channel()))
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build());
    LeaseSession lease = new LeaseSession(clusterConnection, granted.getID(), granted.getTTL());
    Runtime.getRuntime().addShutdownHook(lease.shutdownHook);
    lease.keepAliveThread.start();
    return lease;
  }

  long id() {
    return id;
  }

  /** Starts the program that needs the lease until it ends. At most one. */
  synchronized Process startProcess(ProcessBuilder builder) throws IOException {
    if (shuttingDown) {
      throw new CommandException(CommandException.ERROR, "interrupted");
    }
    Process started = builder.start();
    childProcess = started;
    return started;
  }

  /** Whether the lease was still held at its last renewal, and its TTL has not passed since. */
  boolean isAlive() {
    return lost.getCount() > 0;
  }

  /** Waits until the lease is lost. */
  void awaitLoss() throws InterruptedException {
    lost.await();
  }

  /** Once the process is ending, this waits until that has revoked the lease, too. */
  @Override
  public void close() {
    revoke();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException alreadyShuttingDown) {
      awaitShutdownHook();
    }
  }

  /** The hook needs the connection, which is closed next. */
  private void awaitShutdownHook() {
    try {
      shutdownHook.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Neither a pause nor a try lasts beyond the lease, so that its loss is told in time. */
  private void keepAliveLoop(long ttlSeconds) {
    Deadline expiry = Deadline.after(ttlSeconds, TimeUnit.SECONDS);
    long intervalMillis = TimeUnit.SECONDS.toMillis(ttlSeconds) / 3;
    long delayMillis = intervalMillis;
    while (!expiry.isExpired()) {
      try {
        long remainingMillis = expiry.timeRemaining(TimeUnit.MILLISECONDS);
        if (revoked.await(Math.min(delayMillis, remainingMillis), TimeUnit.MILLISECONDS)) {
          return;
        }
        Deadline sent = Deadline.after(0, TimeUnit.SECONDS);
        expiry =
            sent.offset(
                LeaseKeepAliveClient.keepAliveBefore(expiry, clusterConnection, id).getTTL(),
                TimeUnit.SECONDS);
        delayMillis =
            sent.offset(intervalMillis, TimeUnit.MILLISECONDS).timeRemaining(TimeUnit.MILLISECONDS);
      } catch (StatusRuntimeException retryable) {
        delayMillis = RETRY_MILLIS;
      } catch (InterruptedException e) {
        return;
      }
    }
    lost.countDown();
  }

  /** Thread: the JVM's end. */
  private void onShutdown() {
    Process running;
    synchronized (this) {
      shuttingDown = true;
      running = childProcess;
    }
    if (running != null) {
      running.onExit().join();
    }
    revoke();
  }

  private void revoke() {
    revoked.countDown();
    if (!isAlive()) {
      return; // whoever didn't answer renewals would hold the news up
    }
    try {
      var unused =
          clusterConnection.callWithTokenRefresh(
              () ->
                  clusterConnection
                      .withCommandTimeout(LeaseGrpc.newBlockingStub(clusterConnection.channel()))
                      .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
    } catch (StatusRuntimeException ignored) {
      // It ends by itself when nobody renews it.
    }
  }
}
