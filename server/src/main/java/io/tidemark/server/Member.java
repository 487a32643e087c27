package io.tidemark.server;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.member.FatalErrorHandler;
import io.tidemark.member.RaftMember;
import io.tidemark.member.status.RaftStatus;
import io.tidemark.raftcore.ratis.workaround.RatisVersion;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.service.auth.AuthBootstrap;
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
 * A running cluster member: its Raft replica, gRPC services and client listeners. The counterpart
 * of etcd's {@code embed.Etcd}. It only manages the lifecycle of these components and closes them
 * in reverse order of creation. Several members may run in one JVM.
 *
 * <p>Thread-safe. {@link #start} and {@link #close} block.
 */
public final class Member implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);
  private static final Duration NOT_READY_LOG_INTERVAL = Duration.ofSeconds(10);

  private final String name;
  private final RaftMember raft;
  private final AuthBootstrap authBootstrap;
  private final ReadHandler readHandler;
  private final WarmUp warmUp;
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
      AuthBootstrap authBootstrap,
      ReadHandler readHandler,
      WarmUp warmUp,
      TransportServer transport,
      MetricRegistry metrics,
      ServingState servingState,
      ReadinessGate readiness,
      ResourceCloser closer,
      TerminationListener termination) {
    this.name = name;
    this.raft = raft;
    this.authBootstrap = authBootstrap;
    this.readHandler = readHandler;
    this.warmUp = warmUp;
    this.transport = transport;
    this.metrics = metrics;
    this.servingState = servingState;
    this.readiness = readiness;
    this.closer = closer;
    this.termination = termination;
  }

  /**
   * Starts a member with {@link EmbeddingOptions#defaults}. Fatal errors are logged and reported
   * through {@link #terminated}.
   */
  public static Member start(MemberConfig config) throws IOException {
    return start(config, EmbeddingOptions.defaults());
  }

  /** Starts a member with the default options and the given fatal error handler. */
  public static Member start(MemberConfig config, FatalErrorHandler fatalErrorHandler)
      throws IOException {
    return start(config, EmbeddingOptions.defaults().withFatalErrorHandler(fatalErrorHandler));
  }

  /**
   * Opens the data directory, joins the cluster and binds the ports. Returns without waiting for a
   * leader; see {@link #ready}. With discovery or {@code --autopilot}, the first start blocks until
   * the cluster is known or the thread is interrupted. On failure, all resources are released.
   *
   * @throws IOException if a port or the data directory cannot be opened, or discovery fails
   * @throws IllegalArgumentException if the configuration is invalid or unsupported
   * @throws IllegalStateException if the class path has an unsupported version of Ratis
   */
  public static Member start(MemberConfig config, EmbeddingOptions options) throws IOException {
    return start(config, options, false);
  }

  /** Starts a member. One that owns its JVM finds no compiled code, and needs a {@link WarmUp}. */
  static Member start(MemberConfig config, EmbeddingOptions options, boolean ownsJvm)
      throws IOException {
    RatisVersion.check();
    TidemarkVersion version = TidemarkVersion.reported(System.getenv("ETCD_COMPAT_VERSION"));
    TerminationListener termination = new TerminationListener(options.fatalErrorHandler());
    Member member = new MemberWiring(config, version, options.environment()).start(termination);
    member.startReadinessWaiter(ownsJvm);
    return member;
  }

  /**
   * Returns a future that completes when this member is ready to serve: it is in the member list,
   * has a leader, has completed a ReadIndex round and has bound its ports. Until then {@link
   * ReadinessGate} holds client requests back. The future is cancelled if the member is closed
   * first.
   */
  public CompletableFuture<Void> ready() {
    return ready.copy();
  }

  /**
   * Returns a future that completes when this member stops serving: normally when it is closed or
   * removed from its cluster, exceptionally on a fatal error. The member must be closed in every
   * case.
   */
  public CompletableFuture<Void> terminated() {
    return termination.future();
  }

  public String name() {
    return name;
  }

  /** Returns the bound client ports in the order of the listen URLs, with -1 for a Unix socket. */
  public List<Integer> clientPorts() {
    return transport.ports();
  }

  /** Returns the bound peer port, or -1 for a Unix socket. */
  public int peerPort() {
    return raft.peerPort();
  }

  /** Returns the member ID, as shown in member lists and response headers. */
  public long id() {
    return raft.status().memberId();
  }

  /**
   * Returns whether this member considers itself the leader. Just after an election, two members
   * may return true.
   */
  public boolean isLeader() {
    RaftStatus status = raft.status();
    return status.leaderId() == status.memberId();
  }

  /** Returns the highest Raft term that this member has seen. */
  public long term() {
    return raft.statusReporter().term();
  }

  public MetricRegistry metrics() {
    return metrics;
  }

  /** Returns the underlying Raft member, for embedding code and tests. */
  public RaftMember raft() {
    return raft;
  }

  /**
   * Shuts down gracefully: drains client connections, transfers leadership and closes all
   * components. Blocks for a few seconds at most. Idempotent.
   */
  @Override
  public void close() {
    servingState.setServing(false);
    ready.cancel(false);
    closer.closeAll();
    termination.onClosed();
  }

  /**
   * Stops immediately, simulating a crash without exiting the JVM: connections are dropped,
   * leadership is not transferred and the store is not flushed. Unlike in a real crash, Raft log
   * writes in progress complete, which may take a second. Later calls to this method or {@link
   * #close} have no effect.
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
   * Cancels the store's background work so that it cannot delay the exit of a process whose {@link
   * #close} has not returned. The member is unusable afterwards.
   */
  public void cancelBackgroundWork() {
    raft.cancelBackgroundWork();
  }

  private void startReadinessWaiter(boolean ownsJvm) {
    Thread waiter = DaemonThreads.create("tidemark-" + name + "-ready", () -> awaitReady(ownsJvm));
    closer.add("readiness waiter", waiter::interrupt);
    waiter.start();
  }

  private void logNotReady(String reason) {
    LOG.atInfo()
        .addKeyValue("name", name)
        .addKeyValue("reason", reason)
        .log("not serving client requests yet");
  }

  private void awaitReady(boolean ownsJvm) {
    try {
      // Readiness requires a ReadIndex round. Start it now, so that it overlaps with publishing
      // this member's name and client URLs to the cluster.
      CompletableFuture<Optional<EtcdError>> barrier = readHandler.readBarrier();
      while (!raft.awaitReady(NOT_READY_LOG_INTERVAL)) {
        logNotReady(
            raft.statusReporter().hasLeader()
                ? "catching up with the leader"
                : "no leader; a majority of the members must be running and reachable");
      }
      Optional<EtcdError> failure = barrier.join().or(authBootstrap::run);
      while (failure.isPresent() && !Thread.interrupted()) {
        logNotReady(failure.get().message());
        failure = readHandler.readBarrier().join().or(authBootstrap::run);
      }
      if (failure.isEmpty() && ownsJvm) {
        warmUp.run();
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
