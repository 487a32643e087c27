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
  private static final int MISSED_CHECKS_MAX = 3;

  private final RequireLeaderCheck gate;
  private final Set<TerminableStream> streams = ConcurrentHashMap.newKeySet();
  private final ScheduledThreadPoolExecutor clock;

  /** Thread: clock. */
  private int missedChecks;

  public LeaderLossMonitor(String member, RequireLeaderCheck gate, Duration electionTimeout) {
    this.gate = gate;
    this.clock =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "tidemark-" + member + "-leader-check");
              thread.setDaemon(true);
              return thread;
            });
    long millis = electionTimeout.toMillis();
    var unused = clock.scheduleWithFixedDelay(this::check, millis, millis, TimeUnit.MILLISECONDS);
  }

  /** A call that stays open. */
  public interface TerminableStream {
    /** Ends it from this side. Any thread; does not block. */
    void terminate(Status status);
  }

  /** Notes a stream if its client wants a leader. */
  public void add(TerminableStream stream, Metadata headers) {
    if (RequireLeaderCheck.wantsLeader(headers)) {
      streams.add(stream);
    }
  }

  /** Forgets a stream that is over. */
  public void remove(TerminableStream stream) {
    streams.remove(stream);
  }

  @Override
  public void close() {
    clock.shutdownNow();
  }

  private void check() {
    missedChecks = gate.hasLeader() ? 0 : missedChecks + 1;
    if (missedChecks >= MISSED_CHECKS_MAX) {
      Status noLeader = RpcStatus.of(EtcdError.NO_LEADER);
      for (TerminableStream stream : streams) {
        try {
          stream.terminate(noLeader);
        } catch (RuntimeException e) {
          // An exception would cancel the periodic check without a trace.
          LOG.error("failed to end a stream that requires a leader", e);
        }
      }
    }
  }
}
