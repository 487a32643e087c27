package io.tidemark.ctl.command.lease;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.LeaseKeepAliveClient;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A lease that is kept alive in the background and revoked when the command ends, like etcd's
 * {@code concurrency.Session}.
 *
 * <p>On a termination signal, a shutdown hook waits for the child process to exit and then revokes
 * the lease. Like etcdctl, the session does not forward the signal: a signal from the terminal
 * reaches both processes.
 */
final class LeaseSession implements AutoCloseable {
  private static final long RETRY_MILLIS = 200;

  private final ClusterConnection connection;
  private final long id;
  private final CountDownLatch lost = new CountDownLatch(1);
  private final CountDownLatch revoked = new CountDownLatch(1);
  private final Thread keepAliveThread;
  private final Thread shutdownHook;

  /** The process that runs under the lease; null until it is started. Guarded by this. */
  private @Nullable Process childProcess;

  /** Whether the shutdown hook has started. Guarded by this. */
  private boolean shuttingDown;

  private LeaseSession(ClusterConnection connection, long id, long ttlSeconds) {
    this.connection = connection;
    this.id = id;
    this.keepAliveThread = new Thread(() -> keepAliveLoop(ttlSeconds), "lease");
    this.shutdownHook = new Thread(this::onShutdown, "revoke");
    keepAliveThread.setDaemon(true);
  }

  static LeaseSession grant(ClusterConnection connection, long ttlSeconds) {
    LeaseGrantResponse granted =
        connection.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build());
    LeaseSession lease = new LeaseSession(connection, granted.getID(), granted.getTTL());
    Runtime.getRuntime().addShutdownHook(lease.shutdownHook);
    lease.keepAliveThread.start();
    return lease;
  }

  long id() {
    return id;
  }

  /** Starts the child process that runs under the lease. May be called at most once. */
  synchronized Process startProcess(ProcessBuilder builder) throws IOException {
    if (shuttingDown) {
      throw CommandException.failure("interrupted");
    }
    Process started = builder.start();
    childProcess = started;
    return started;
  }

  /** Returns whether the last keep-alive succeeded and the TTL has not elapsed since. */
  boolean isAlive() {
    return lost.getCount() > 0;
  }

  /** Waits until the lease is lost. */
  void awaitLoss() throws InterruptedException {
    lost.await();
  }

  /** Revokes the lease. If the JVM is shutting down, also waits for the shutdown hook. */
  @Override
  public void close() {
    revoke();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException alreadyShuttingDown) {
      // The hook needs the connection that the command closes next.

      try {
        shutdownHook.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Renews the lease every third of its TTL. Delays and RPC deadlines are capped at the expiry
   * time, so that a lost lease is detected on time.
   */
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
                LeaseKeepAliveClient.keepAliveBefore(expiry, connection, id).getTTL(),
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

  /** The shutdown hook: waits for the child process, if any, to exit and then revokes the lease. */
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
      return; // A revoke sent to an unresponsive cluster would only delay reporting the lost lease.
    }
    try {
      var unused =
          connection.callWithTokenRefresh(() ->
              connection.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
    } catch (StatusRuntimeException ignored) {
      // A failed revoke is harmless: without keep-alives, the lease expires on its own.
    }
  }
}
