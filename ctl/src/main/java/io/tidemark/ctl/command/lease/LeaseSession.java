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

  private final ClusterConnection connection;
  private final long id;
  private final CountDownLatch lost = new CountDownLatch(1);
  private final CountDownLatch revoked = new CountDownLatch(1);
  private final Thread renewing;
  private final Thread atExit;

  /** Guarded by this. */
  private @Nullable Process program;

  /** Guarded by this. The process was told to end. */
  private boolean ending;

  private LeaseSession(ClusterConnection connection, long id, long ttlSeconds) {
    this.connection = connection;
    this.id = id;
    this.renewing = new Thread(() -> renew(ttlSeconds), "lease");
    this.atExit = new Thread(this::end, "revoke");
    renewing.setDaemon(true);
  }

  static LeaseSession grant(ClusterConnection connection, long ttlSeconds) {
    LeaseGrantResponse granted =
        connection
            .limited(LeaseGrpc.newBlockingStub(connection.channel()))
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build());
    LeaseSession lease = new LeaseSession(connection, granted.getID(), granted.getTTL());
    Runtime.getRuntime().addShutdownHook(lease.atExit);
    lease.renewing.start();
    return lease;
  }

  long id() {
    return id;
  }

  /** Starts the program that needs the lease until it ends. At most one. */
  synchronized Process start(ProcessBuilder builder) throws IOException {
    if (ending) {
      throw new CommandException(CommandException.ERROR, "interrupted");
    }
    Process started = builder.start();
    program = started;
    return started;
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
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException alreadyEnding) {
      awaitEnd();
    }
  }

  /** The hook needs the connection, which is closed next. */
  private void awaitEnd() {
    try {
      atExit.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Neither a pause nor a try lasts beyond the lease, so that its loss is told in time. */
  private void renew(long ttlSeconds) {
    Deadline end = Deadline.after(ttlSeconds, TimeUnit.SECONDS);
    long usualPause = TimeUnit.SECONDS.toMillis(ttlSeconds) / 3;
    long pause = usualPause;
    while (!end.isExpired()) {
      try {
        long left = end.timeRemaining(TimeUnit.MILLISECONDS);
        if (revoked.await(Math.min(pause, left), TimeUnit.MILLISECONDS)) {
          return;
        }
        Deadline sent = Deadline.after(0, TimeUnit.SECONDS);
        end =
            sent.offset(
                LeaseKeepAliveClient.before(end, connection, id).getTTL(), TimeUnit.SECONDS);
        pause = sent.offset(usualPause, TimeUnit.MILLISECONDS).timeRemaining(TimeUnit.MILLISECONDS);
      } catch (StatusRuntimeException tryAgain) {
        pause = RETRY_MILLIS;
      } catch (InterruptedException e) {
        return;
      }
    }
    lost.countDown();
  }

  /** Thread: the JVM's end. */
  private void end() {
    Process running;
    synchronized (this) {
      ending = true;
      running = program;
    }
    if (running != null) {
      running.onExit().join();
    }
    revoke();
  }

  private void revoke() {
    revoked.countDown();
    if (lost.getCount() == 0) {
      return; // whoever didn't answer renewals would hold the news up
    }
    try {
      var unused =
          connection.lasting(
              () ->
                  connection
                      .limited(LeaseGrpc.newBlockingStub(connection.channel()))
                      .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
    } catch (StatusRuntimeException goneOrGoing) {
      // It ends by itself when nobody renews it.
    }
  }
}
