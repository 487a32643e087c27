package io.tidemark.server.request;

import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.standby.grpc.StandbyCalls;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Terminates streams that require a leader ({@code hasleader} metadata) when this member has had no
 * leader at three consecutive checks, one election timeout apart. Corresponds to etcd's {@code
 * monitorLeader}. It checks only while there are such streams. It also terminates the streams of
 * all clients when a standby fences this cluster, because no further event would reach them here.
 *
 * <p>Thread-safe. Owns the thread {@code tidemark-<member>-leader-check}.
 */
public final class StreamTerminator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StreamTerminator.class);
  private static final int MAX_MISSED_CHECKS = 3;

  private final BooleanSupplier hasLeader;
  private final Set<TerminableStream> streams = ConcurrentHashMap.newKeySet();
  private final Set<TerminableStream> ofClients = ConcurrentHashMap.newKeySet();
  private final ScheduledThreadPoolExecutor scheduler;
  private final OnDemandTimer timer;

  /** The number of consecutive checks that found no leader. Confined to the scheduler thread. */
  private int missedChecks;

  public StreamTerminator(String member, BooleanSupplier hasLeader, Duration electionTimeout) {
    this.hasLeader = hasLeader;
    this.scheduler =
        new ScheduledThreadPoolExecutor(
            1,
            DaemonThreads.factory("tidemark-" + member + "-leader-check"),
            new ThreadPoolExecutor.DiscardPolicy());
    this.timer = new OnDemandTimer(scheduler, electionTimeout, this::check);
  }

  /** A long-lived stream that the server can terminate. */
  public interface TerminableStream {
    /** Closes the stream with the given status. Called from any thread; must not block. */
    void terminate(Status status);
  }

  /** Starts monitoring a stream. */
  public void register(TerminableStream terminableStream, Metadata headers) {
    if (!StandbyCalls.isMarked(headers)) {
      ofClients.add(terminableStream);
    }
    if (RequireLeaderFilter.requiresLeader(headers)) {
      streams.add(terminableStream);
      timer.arm();
    }
  }

  /** Stops monitoring a closed stream. */
  public void unregister(TerminableStream terminableStream) {
    streams.remove(terminableStream);
    ofClients.remove(terminableStream);
  }

  /** Terminates the streams of all clients but standbys. Does not block. */
  public void onFenced() {
    scheduler.execute(() -> terminate(ofClients, EtcdError.FENCED));
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
  }

  private void check() {
    if (streams.isEmpty()) {
      missedChecks = 0;
      return;
    }
    timer.arm();
    missedChecks = hasLeader.getAsBoolean() ? 0 : missedChecks + 1;
    if (missedChecks >= MAX_MISSED_CHECKS) {
      terminate(streams, EtcdError.NO_LEADER);
    }
  }

  private static void terminate(Set<TerminableStream> all, EtcdError error) {
    for (TerminableStream terminableStream : all) {
      try {
        terminableStream.terminate(RpcStatus.of(error));
      } catch (RuntimeException e) {
        // An uncaught exception would go unnoticed and leave the other streams open.
        LOG.error("failed to terminate a stream", e);
      }
    }
  }
}
