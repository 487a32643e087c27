package io.tidemark.server;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.raftcore.FatalErrorHandler;
import io.tidemark.raftcore.RaftMember;
import io.tidemark.raftcore.RaftStatus;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.service.health.ServingState;
import io.tidemark.server.transport.TransportServer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member: its replica, its services and its client port, wired by hand and closed in reverse.
 * Several members may live in one JVM. It decides nothing itself.
 *
 * <p>Thread-safe. {@link #start} and {@link #close} block.
 */
public final class Member implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);
  private static final Duration NOT_READY_LOG_INTERVAL = Duration.ofSeconds(10);

  private final String name;
  private final RaftMember raft;
  private final ReadHandler readHandler;
  private final TransportServer transport;
  private final MetricRegistry metrics;
  private final ServingState servingState;
  private final ReadinessGate readiness;
  private final ResourceCloser closer;
  private final TerminationListener termination;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();

  Member(
      String name,
      RaftMember raft,
      ReadHandler readHandler,
      TransportServer transport,
      MetricRegistry metrics,
      ServingState servingState,
      ReadinessGate readiness,
      ResourceCloser closer,
      TerminationListener termination) {
    this.name = name;
    this.raft = raft;
    this.readHandler = readHandler;
    this.transport = transport;
    this.metrics = metrics;
    this.servingState = servingState;
    this.readiness = readiness;
    this.closer = closer;
    this.termination = termination;
  }

  /** The same with real time, real addresses, and faults in the log and in {@link #terminated}. */
  public static Member start(MemberConfig config) throws IOException {
    return start(config, EmbeddingOptions.defaults());
  }

  /** The same with somebody to tell of faults. */
  public static Member start(MemberConfig config, FatalErrorHandler fatalErrorHandler)
      throws IOException {
    return start(config, EmbeddingOptions.defaults().withFatalErrorHandler(fatalErrorHandler));
  }

  /**
   * Opens the data, joins the cluster and binds the ports. Returns without waiting for a leader;
   * see {@link #ready}. With discovery, the first start blocks until all members have registered or
   * the thread is interrupted. When it throws, nothing is left open.
   *
   * @throws IOException when a port or the data can't be opened, or discovery fails
   * @throws IllegalArgumentException when the configuration asks for what isn't there
   */
  public static Member start(MemberConfig config, EmbeddingOptions options) throws IOException {
    TidemarkVersion version = TidemarkVersion.reported(System.getenv("ETCD_COMPAT_VERSION"));
    TerminationListener termination = new TerminationListener(options.fatalErrorHandler());
    Member member = new MemberWiring(config, version, options.environment()).start(termination);
    member.startReadinessWaiter();
    return member;
  }

  /**
   * Completes when this member serves: it is in the member table, knows a leader, has passed a read
   * barrier of its own and its ports are bound. Until then client requests are held back; see
   * {@link ReadinessGate}. Cancelled when the member is closed before that.
   */
  public CompletableFuture<Void> ready() {
    return ready.copy();
  }

  /**
   * Completes when this member serves no more: normally once it is closed or was removed from its
   * cluster, exceptionally when it met a fault. It must be closed in any case.
   */
  public CompletableFuture<Void> terminated() {
    return termination.future();
  }

  public String name() {
    return name;
  }

  /** The bound client ports in the order of the listen URLs; -1 for a unix socket. */
  public List<Integer> clientPorts() {
    return transport.ports();
  }

  /** The bound peer port; -1 for a Unix socket. */
  public int peerPort() {
    return raft.peerPort();
  }

  /** Its id, as member lists and response headers show it. */
  public long id() {
    return raft.status().memberId();
  }

  /** Whether it believes that it leads; for a moment after an election two members may. */
  public boolean isLeader() {
    RaftStatus status = raft.status();
    return status.leaderId() == status.memberId();
  }

  /** The highest Raft term that it has heard of. */
  public long term() {
    return raft.term();
  }

  /** Everything this member measures. */
  public MetricRegistry metrics() {
    return metrics;
  }

  /** The replica, for embedding code and tests. */
  public RaftMember raft() {
    return raft;
  }

  /**
   * Stops: clients are sent to other members, leadership is handed over, everything is closed.
   * Takes a few seconds at most. Further calls do nothing.
   */
  @Override
  public void close() {
    servingState.setServing(false);
    ready.cancel(false);
    closer.closeAll();
    termination.onClosed();
  }

  /**
   * Ends at once, as near to a kill as can be without ending the JVM: connections break, leadership
   * stays where it was, the store isn't flushed. Unlike after a kill, what was being written to the
   * log gets finished, which may take a second. Further calls, and {@link #close}, do nothing.
   */
  public void abort() {
    servingState.setServing(false);
    ready.cancel(false);
    transport.close();
    raft.abort();
    closer.closeAll();
    termination.onClosed();
  }

  /**
   * For a process that ends before {@link #close} has come back: nothing in the background of the
   * store keeps it any more. The member can't be used after that.
   */
  public void cancelBackgroundWork() {
    raft.cancelBackgroundWork();
  }

  private void startReadinessWaiter() {
    Thread waiter = new Thread(this::awaitReady, "tidemark-" + name + "-ready");
    waiter.setDaemon(true);
    closer.add("waiting for the cluster", waiter::interrupt);
    waiter.start();
  }

  private void logNotReady(String reason) {
    LOG.atInfo()
        .addKeyValue("name", name)
        .addKeyValue("reason", reason)
        .log("not serving client requests yet");
  }

  private void awaitReady() {
    try {
      // Asked for at once: its way to the leader and back goes beside that of the publication.
      CompletableFuture<Optional<EtcdError>> barrier = readHandler.readBarrier();
      while (!raft.awaitReady(NOT_READY_LOG_INTERVAL)) {
        logNotReady(
            raft.hasLeader()
                ? "catching up with the leader"
                : "no leader; a majority of the members must be running and reachable");
      }
      Optional<EtcdError> failure = barrier.join();
      while (failure.isPresent() && !Thread.interrupted()) {
        logNotReady(failure.get().message());
        failure = readHandler.readBarrier().join();
      }
      if (failure.isEmpty() && !ready.isDone()) {
        servingState.setServing(true);
        readiness.open();
        ready.complete(null);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }
}
