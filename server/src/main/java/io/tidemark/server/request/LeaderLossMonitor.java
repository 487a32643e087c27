package io.tidemark.server.request;

import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.rpc.RpcStatus;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the streams of clients that want a leader ({@code hasleader}) when this member has known
 * none at three checks in a row, one election time-out apart. Owner of thread {@code
 * tidemark-<member>-leader-check}; any thread may call.
 */
public final class LeaderLossMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderLossMonitor.class);
  private static final int MAX_MISSED_CHECKS = 3;

  private final RequireLeaderCheck requireLeader;
  private final Set<TerminableStream> streams = ConcurrentHashMap.newKeySet();
  private final ScheduledThreadPoolExecutor scheduler;

  /** Thread: clock. */
  private int missedChecks;

  public LeaderLossMonitor(
      String member, RequireLeaderCheck requireLeader, Duration electionTimeout) {
    this.requireLeader = requireLeader;
    this.scheduler =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "tidemark-" + member + "-leader-check");
              thread.setDaemon(true);
              return thread;
            });
    long millis = electionTimeout.toMillis();
    var unused =
        scheduler.scheduleWithFixedDelay(this::check, millis, millis, TimeUnit.MILLISECONDS);
  }

  /** A call that stays open. */
  public interface TerminableStream {
    /** Ends it from this side. Any thread; does not block. */
    void terminate(Status status);
  }

  /** Notes a stream if its client wants a leader. */
  public void register(TerminableStream terminableStream, Metadata headers) {
    if (RequireLeaderCheck.requiresLeader(headers)) {
      streams.add(terminableStream);
    }
  }

  /** Forgets a stream that is over. */
  public void unregister(TerminableStream terminableStream) {
    streams.remove(terminableStream);
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
  }

  private void check() {
    missedChecks = requireLeader.hasLeader() ? 0 : missedChecks + 1;
    if (missedChecks >= MAX_MISSED_CHECKS) {
      Status noLeader = RpcStatus.of(EtcdError.NO_LEADER);
      for (TerminableStream terminableStream : streams) {
        try {
          terminableStream.terminate(noLeader);
        } catch (RuntimeException e) {
          // An exception would cancel the periodic check without a trace.
          LOG.error("failed to end a stream that requires a leader", e);
        }
      }
    }
  }
}
