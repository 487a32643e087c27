package io.tidemark.server;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.clusterconfig.AuditLogConfig;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.model.TracingConfig;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.RaftMember;
import io.tidemark.member.config.RaftConfigMapper;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.StorageOpener;
import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.mvcc.rocksdb.RocksDbLibrary;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.server.audit.AuditLog;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.logging.BoundedLogWriter;
import io.tidemark.server.logging.JulBridge;
import io.tidemark.server.metrics.Scrape;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.CallTracer;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.OpenTelemetryTracer;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.service.HealthService;
import io.tidemark.server.service.KvService;
import io.tidemark.server.service.auth.AuthBootstrap;
import io.tidemark.server.service.auth.AuthenticationManager;
import io.tidemark.server.standby.StandbyGate;
import io.tidemark.server.standby.StandbyRpcs;
import io.tidemark.server.transport.TransportConfig;
import io.tidemark.server.transport.TransportServer;
import io.tidemark.standby.StandbyService;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running cluster member: its Raft replica, gRPC services and client listeners. The counterpart
 * of etcd's {@code embed.Etcd}. The constructor builds each component from those before it, and
 * they are closed in reverse order. Several members may run in one JVM.
 *
 * <p>Thread-safe. {@link #start} and {@link #close} block.
 */
public final class Member implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);
  private static final Duration NOT_READY_LOG_INTERVAL = Duration.ofSeconds(10);

  private static final Duration WARM_UP_CHECK_INTERVAL = Duration.ofMillis(100);

  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  /** How long a stopping member completes the requests that it has accepted. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(500);

  private final MetricRegistry metrics = new MetricRegistry();
  private final HealthService health = new HealthService();
  private final ReadinessGate readiness = new ReadinessGate();
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private final String name;
  private final ResourceCloser resources;
  private final TerminationListener termination;
  private final @Nullable BoundedLogWriter auditWriter;
  private final TransportServer transport;
  private final RaftMember raft;
  private final Authorizer authorizer;
  private final AuthBootstrap authBootstrap;
  private final StandbyService standby;
  private final WarmUp warmUp;

  private Member(
      MemberConfig config,
      TidemarkVersion version,
      EmbeddingOptions options,
      ResourceCloser resources)
      throws IOException {
    this.name = config.name();
    this.resources = resources;
    this.termination = new TerminationListener(options.fatalErrorHandler());

    // Closed last, after the calls that the shutdown cancels.
    AuditLogConfig audit = config.logging().audit();
    Counter auditDropped = metrics.counter("tidemark_audit_dropped_total");
    this.auditWriter =
        audit == null
            ? null
            : resources.add("audit log", AuditLog.openWriter(audit, auditDropped, name));
    MemoryBudget memory = RaftConfigMapper.memoryBudget(config.limits());
    ReadExecutors readExecutors =
        resources.add("read executors", new ReadExecutors(name, memory.heap()));

    // As in etcd, bind the ports and read the key files before writing to the data directory. A
    // start that fails because of a wrong flag then leaves no state that would override the
    // corrected flags.
    RaftMemberConfig configured = MemberConfigMapper.raftConfig(config, memory);
    StorageOpener.probePeerPort(configured);
    ArchiveWiring.validate(config.backup());
    StandbyService.validate(config.standby());
    AuthenticationManager.Config authConfig = MemberConfigMapper.authConfig(config, memory);
    AuthenticationManager.validate(authConfig);
    // Closed after the Raft member, so that clients still get responses to the last writes.
    TransportConfig transportConfig = MemberConfigMapper.transportConfig(config, memory);
    this.transport = resources.add("client transport", TransportServer.listen(transportConfig));
    List<URI> metricsUrls = config.urls().listenMetrics();
    TransportServer metricsTransport =
        metricsUrls.isEmpty()
            ? null
            : resources.add(
                "metrics transport",
                TransportServer.listen(transportConfig.forMetricsUrls(metricsUrls)));
    TracingConfig tracing = config.tracing();
    CallTracer tracer =
        tracing == null
            ? CallTracer.DISABLED
            : resources.add("tracer", new OpenTelemetryTracer(tracing));

    RocksDbLibrary.load(config.dataDir()); // RocksDB would leave a copy in java.io.tmpdir
    RaftMemberConfig raftConfig =
        MemberBootstrap.resolve(config, configured, options.environment());
    Runnable disconnectClients =
        () ->
            Stream.of(transport, metricsTransport)
                .filter(Objects::nonNull)
                .forEach(TransportServer::disconnect);
    this.raft =
        RaftMember.start(
            raftConfig, options.environment(), termination, disconnectClients, metrics);
    resources.add("replica", () -> raft.stop(SHUTDOWN_TIMEOUT));
    if (config.corruption().initialCheck()) {
      MemberBootstrap.runInitialCorruptCheck(raft.backgroundTasks());
    }
    ArchiveWiring.startBackup(config, raft, metrics, resources);
    health.addListener(raft.statusReporter()::setServing);
    AuthenticationManager authManager =
        resources.add(
            "authentication manager",
            new AuthenticationManager(
                name, authConfig, raft.store(), raft.statusReporter(), raft.lastLogEntry()));
    this.authBootstrap =
        new AuthBootstrap(
            config.security().rootPassword(),
            authManager,
            raft.store().authStore(),
            raft.proposals());

    // Closed after the services, which end their streams.
    resources.add("calls in progress", () -> transport.awaitDrained(DRAIN_TIMEOUT));
    ServiceWiring services = new ServiceWiring(config, version, raftConfig, raft, metrics);
    ServiceContext context = services.newContext(authManager.authenticator(), readExecutors);
    this.authorizer = context.authorizer();
    this.standby = resources.add("standby", services.newStandby(context));
    StandbyGate gate = new StandbyGate(context.store(), standby, context.validator());
    MethodRegistry methods = services.newRegistry(authorizer, readiness, gate, tracer, auditWriter);
    methods.setGate(gate);
    new StandbyRpcs(context, standby).register(methods);
    services.register(methods, context, authManager, health, resources);
    HttpWiring http =
        new HttpWiring(
            services,
            context,
            methods,
            scrape -> addTransportMetrics(scrape, metricsTransport),
            resources);

    transport.serve(methods, http.clientRouter);
    if (metricsTransport != null) {
      metricsTransport.serve(
          new MethodRegistry(transportConfig.maxMessageBytes()), http.probeRouter);
      resources.add("metrics listeners", metricsTransport); // before the member that they report on
    }
    StartupLog.logListeners(config.urls());
    resources.add("client listeners", transport::drain);
    this.warmUp =
        new WarmUp(
            raft.statusReporter(),
            transportConfig,
            new KvService(context, config.limits().maxRequestBytes()));
  }

  /**
   * Starts a member with {@link EmbeddingOptions#defaults}. Fatal errors are logged and reported
   * through {@link #terminated}.
   */
  public static Member start(MemberConfig config) throws IOException {
    return start(config, EmbeddingOptions.defaults());
  }

  /**
   * Opens the data directory, joins the cluster and binds the ports. Returns without waiting for a
   * leader; see {@link #ready}. With discovery or {@code --autopilot}, the first start blocks until
   * the cluster is known or the thread is interrupted. On failure, all resources are released.
   *
   * @throws IOException if a port or the data directory cannot be opened, or discovery fails
   * @throws IllegalArgumentException if the configuration is invalid or unsupported
   * @throws IllegalStateException if the class path has an unsupported version of Ratis or RocksDB
   */
  public static Member start(MemberConfig config, EmbeddingOptions options) throws IOException {
    JulBridge.installEmbedded();
    return start(config, options, false);
  }

  /** Starts a member. One that owns its JVM finds no compiled code, and needs a {@link WarmUp}. */
  static Member start(MemberConfig config, EmbeddingOptions options, boolean ownsJvm)
      throws IOException {
    ReplicatedLog.checkClassPath();
    TidemarkVersion version = TidemarkVersion.reported(System.getenv("ETCD_COMPAT_VERSION"));
    StartupLog.logStarting(config, version);
    MemberConfig prepared = MemberBootstrap.prepare(config);
    ResourceCloser resources = new ResourceCloser();
    try {
      Member member = new Member(prepared, version, options, resources);
      member.startReadinessWaiter(ownsJvm);
      return member;
    } catch (UncheckedIOException e) {
      resources.closeAll();
      throw new IOException(e.getMessage(), e.getCause());
    } catch (IOException | RuntimeException e) {
      resources.closeAll();
      throw e;
    }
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
    return raft.statusReporter().status().memberId();
  }

  /**
   * Returns whether this member considers itself the leader. Just after an election, two members
   * may return true.
   */
  public boolean isLeader() {
    RaftStatus status = raft.statusReporter().status();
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
    health.setServing(false);
    ready.cancel(false);
    resources.closeAll();
    termination.onClosed();
  }

  /**
   * Stops immediately, simulating a crash without exiting the JVM: connections are dropped,
   * leadership is not transferred and the store is not flushed. Unlike in a real crash, Raft log
   * writes in progress complete, which may take a second. Later calls to this method or {@link
   * #close} have no effect.
   */
  public void abort() {
    health.setServing(false);
    ready.cancel(false);
    transport.close();
    raft.abort();
    resources.closeAll();
    termination.onClosed();
  }

  /** Writes the queued audit lines, for a process that exits without closing this member. */
  void closeAuditLog() {
    if (auditWriter != null) {
      auditWriter.close();
    }
  }

  private void addTransportMetrics(Scrape scrape, @Nullable TransportServer metricsTransport) {
    scrape.addConnections(transport.connectionQuota());
    scrape.addTls("client", transport.tlsStats());
    scrape.addTls("peer", raft.peerTlsStats());
    if (metricsTransport != null) {
      scrape.addConnections(metricsTransport.connectionQuota());
      scrape.addTls("metrics", metricsTransport.tlsStats());
    }
    MemoryPool pool = transport.pool();
    scrape.add("tidemark_pool_used_bytes", (double) pool.usedBytes(), "kind", "heap");
    scrape.add("tidemark_pool_used_bytes", (double) pool.usedBufferBytes(), "kind", "buffers");
    scrape.add("tidemark_pool_capacity_bytes", (double) pool.capacity(), "kind", "heap");
    scrape.add("tidemark_pool_capacity_bytes", (double) pool.bufferCapacity(), "kind", "buffers");
    scrape.add("tidemark_pool_waiting_requests", pool.waitingRequests());
    scrape.add("tidemark_pool_cache_evictions_total", (double) pool.cacheEvictions());
  }

  private void startReadinessWaiter(boolean ownsJvm) {
    Thread waiter = DaemonThreads.create("tidemark-" + name + "-ready", () -> awaitReady(ownsJvm));
    resources.add("readiness waiter", waiter::interrupt);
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
      CompletableFuture<Optional<EtcdError>> barrier = authorizer.readBarrier();
      long loggedNanos = System.nanoTime();
      while (!raft.awaitReady(WARM_UP_CHECK_INTERVAL)) {
        if (ownsJvm) {
          warmUp.runIfDue(barrier::isDone); // while other threads catch up
        }
        if (System.nanoTime() - loggedNanos >= NOT_READY_LOG_INTERVAL.toNanos()) {
          loggedNanos = System.nanoTime();
          logNotReady(
              raft.statusReporter().hasLeader()
                  ? "catching up with the leader"
                  : "no leader; a majority of the members must be running and reachable");
        }
      }
      Optional<EtcdError> failure = barrier.join().or(authBootstrap::run);
      while (failure.isPresent() && !Thread.interrupted()) {
        logNotReady(failure.get().message());
        failure = authorizer.readBarrier().join().or(authBootstrap::run);
      }
      if (failure.isEmpty()) {
        standby.start();
      }
      if (failure.isEmpty() && ownsJvm) {
        warmUp.runIfDue(() -> true);
      }
      if (failure.isEmpty() && !ready.isDone()) {
        health.setServing(true);
        readiness.open();
        ready.complete(null);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      termination.onFatalError(name, "starting as a standby", e);
    }
  }
}
