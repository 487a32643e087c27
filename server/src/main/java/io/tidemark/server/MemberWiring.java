package io.tidemark.server;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.backup.archive.MemberRestore;
import io.tidemark.clusterconfig.AuditLogConfig;
import io.tidemark.clusterconfig.DiscoveryConfig;
import io.tidemark.clusterconfig.LoggingConfig;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.TracingConfig;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.member.RaftMember;
import io.tidemark.member.bootstrap.ClusterBootstrap;
import io.tidemark.member.bootstrap.ForceNewCluster;
import io.tidemark.member.config.MemberEnvironment;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.StorageOpener;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.audit.AuditLog;
import io.tidemark.server.audit.AuditLogWriter;
import io.tidemark.server.discovery.Discovery;
import io.tidemark.server.discovery.SrvDiscovery;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.console.ConsoleAssetHandler;
import io.tidemark.server.http.debug.DebugVarsHandler;
import io.tidemark.server.http.debug.PprofHandler;
import io.tidemark.server.http.gateway.GatewayHandler;
import io.tidemark.server.http.probes.HealthHandler;
import io.tidemark.server.http.probes.MetricsHandler;
import io.tidemark.server.http.probes.StatusHandler;
import io.tidemark.server.http.probes.VersionHandler;
import io.tidemark.server.metrics.ClientMetrics;
import io.tidemark.server.metrics.Scrape;
import io.tidemark.server.preflight.DataDirValidator;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.LearnerCallFilter;
import io.tidemark.server.request.PolicyClassifier;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequireLeaderFilter;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CallTracer;
import io.tidemark.server.rpc.GrpcServerMetrics;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.rpc.SlowCallLogger;
import io.tidemark.server.service.auth.AuthBootstrap;
import io.tidemark.server.service.auth.AuthService;
import io.tidemark.server.service.auth.AuthenticationManager;
import io.tidemark.server.service.cluster.ClusterService;
import io.tidemark.server.service.concurrency.ConcurrencyServices;
import io.tidemark.server.service.console.ClientUsageSampler;
import io.tidemark.server.service.console.ConsoleService;
import io.tidemark.server.service.health.HealthService;
import io.tidemark.server.service.health.ServingState;
import io.tidemark.server.service.kv.KvService;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.server.service.lease.LeaseService;
import io.tidemark.server.service.maintenance.DowngradeRpcHandler;
import io.tidemark.server.service.maintenance.HashRpcHandler;
import io.tidemark.server.service.maintenance.MaintenanceService;
import io.tidemark.server.service.maintenance.SnapshotRpcHandler;
import io.tidemark.server.service.policy.PolicyService;
import io.tidemark.server.service.watch.WatchService;
import io.tidemark.server.tracing.OpenTelemetryTracer;
import io.tidemark.server.transport.TransportConfig;
import io.tidemark.server.transport.TransportServer;
import io.tidemark.server.transport.tls.SelfSignedCertificates;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.statemachine.request.RequestLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the object graph of one member. Single-use and not thread-safe. */
final class MemberWiring {
  private static final Logger LOG = LoggerFactory.getLogger(MemberWiring.class);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  /** How long a stopping member completes the requests that it has accepted. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(500);

  /** Long enough to outlast a restart of the discovery service. */
  private static final Duration DISCOVERY_RETRY_TIMEOUT = Duration.ofMinutes(1);

  private final MemberConfig config;
  private final TidemarkVersion version;
  private final MemberEnvironment environment;
  private final TransportConfig transportConfig;
  private final ResourceCloser closer = new ResourceCloser();
  private final ReadinessGate readiness = new ReadinessGate();

  /**
   * Whether this member is a learner other than a read replica. A placeholder until the Raft member
   * has started, which is before the first client connection is accepted.
   */
  private volatile BooleanSupplier isLearner = () -> false;

  /**
   * Whether this member has a leader or a leadership transfer is in progress. A placeholder until
   * the Raft member has started.
   */
  private volatile BooleanSupplier hasLeader = () -> false;

  // Null until the ports are bound. Volatile because the metrics endpoint reads them.
  private volatile @Nullable TransportServer transport;
  private volatile @Nullable TransportServer metricsTransport;

  /**
   * Validates the data directory and prepares the configuration. With discovery, blocks until all
   * members have registered.
   */
  MemberWiring(MemberConfig initialConfig, TidemarkVersion version, MemberEnvironment environment)
      throws IOException {
    this.version = version;
    this.environment = environment;
    StartupLog.logStarting(initialConfig, version);
    DataDirValidator.validate(initialConfig);
    this.config = discover(initialConfig);
    ensureSelfSignedCertificates();
    this.transportConfig = MemberConfigMapper.transportConfig(config);
  }

  /**
   * Resolves the initial cluster through the discovery service, if configured. Runs before anything
   * is written, so a failure leaves the data directory unchanged.
   */
  private static MemberConfig discover(MemberConfig config) throws IOException {
    DiscoveryConfig discovery = config.discovery();
    if (!config.bootstrap().srvDomain().isEmpty() && !config.isInitialized()) {
      return config.withInitialCluster(SrvDiscovery.resolve(config));
    }
    if (discovery == null) {
      return config;
    }
    if (config.isInitialized()) {
      LOG.atWarn()
          .addKeyValue("data-dir", config.dataDir())
          .log("discovery token is ignored since cluster already initialized");
      return config;
    }
    return config.withInitialCluster(
        Discovery.join(
            discovery, config.name(), config.urls().advertisePeer(), DISCOVERY_RETRY_TIMEOUT));
  }

  /**
   * Resolves the member and cluster IDs. May block on requests to the other members: for a few
   * seconds, or for a minute if none responds to a join.
   */
  private RaftMemberConfig resolveRaftConfig(RaftMemberConfig configured) throws IOException {
    if (config.bootstrap().forceNewCluster()) {
      Optional<RaftMemberConfig> singleMember = ForceNewCluster.apply(configured);
      if (singleMember.isPresent()) {
        return singleMember.get();
      }
      LOG.atWarn()
          .addKeyValue("data-dir", configured.dataDirectory())
          .log("--force-new-cluster is ignored: the data directory holds no member");
    }
    return ClusterBootstrap.resolveConfig(configured, bootstrapMode(), environment.addressMapper());
  }

  private ClusterBootstrap.Mode bootstrapMode() {
    if (config.discovery() != null
        || (!config.bootstrap().srvDomain().isEmpty() && config.isInitialized())) {
      return ClusterBootstrap.Mode.DISCOVERY;
    }
    if (config.bootstrap().readReplica()) {
      return ClusterBootstrap.Mode.JOIN_AS_READ_REPLICA;
    }
    return config.bootstrap().state() == BootstrapConfig.ClusterState.EXISTING
        ? ClusterBootstrap.Mode.JOIN
        : ClusterBootstrap.Mode.STATIC;
  }

  private CallTracer openTracer() {
    TracingConfig tracing = config.tracing();
    if (tracing == null) {
      return CallTracer.DISABLED;
    }
    OpenTelemetryTracer tracer = new OpenTelemetryTracer(tracing);
    closer.add("tracer", tracer);
    return tracer;
  }

  private void ensureSelfSignedCertificates() throws IOException {
    int years = config.security().selfSignedCertValidityYears();
    if (config.security().client().autoTls()) {
      SelfSignedCertificates.generateIfAbsent(
          MemberConfigMapper.clientFixturesDir(config),
          hosts(config.urls().listenClient(), config.urls().listenClientHttp()),
          years);
    }
    if (config.security().peer().autoTls()) {
      SelfSignedCertificates.generateIfAbsent(
          MemberConfigMapper.peerFixturesDir(config),
          hosts(config.urls().listenPeer(), List.of()),
          years);
    }
  }

  private static List<String> hosts(List<URI> urls, List<URI> moreUrls) {
    return Stream.concat(urls.stream(), moreUrls.stream())
        .map(Urls::serverName)
        .distinct()
        .toList();
  }

  /** Starts all components. On failure, closes those already started. */
  Member start(TerminationListener termination) throws IOException {
    try {
      return build(termination);
    } catch (UncheckedIOException e) {
      closer.closeAll();
      throw new IOException(e.getMessage(), e.getCause());
    } catch (IOException | RuntimeException e) {
      closer.closeAll();
      throw e;
    }
  }

  private Member build(TerminationListener termination) throws IOException {
    MetricRegistry metrics = new MetricRegistry();
    AuditLogConfig audit = config.logging().audit();
    Counter auditDropped = metrics.counter("tidemark_audit_dropped_total");
    // Added first and so closed last, after the calls that the shutdown cancels.
    AuditLogWriter auditWriter =
        audit == null
            ? null
            : closer.add("audit log", AuditLogWriter.open(audit, auditDropped, config.name()));
    ServingState servingState = new ServingState();
    ReadExecutors readExecutors = new ReadExecutors(config.name());
    closer.add("read executors", readExecutors);
    // Components close in reverse order. Add the transport before the Raft member, so that clients
    // still get responses to the last writes.
    closer.add("client transport", this::closeTransport);

    // As in etcd, bind the ports and read the key files before writing to the data directory. A
    // start that fails because of a wrong flag then leaves no state that would override the
    // corrected flags.
    RaftMemberConfig configured = MemberConfigMapper.raftConfig(config);
    StorageOpener.probePeerPort(configured);
    ArchiveWiring.validate(config.backup());
    AuthenticationManager.validate(MemberConfigMapper.authConfig(config));
    SlowCallLogger slowCallLogger =
        new SlowCallLogger(
            config.limits().warningUnaryRequestDuration(),
            config.limits().warningApplyDuration(),
            metrics);
    MethodRegistry methodRegistry =
        new MethodRegistry(
            transportConfig.maxMessageBytes(),
            new LearnerCallFilter(() -> isLearner.getAsBoolean())
                .andThen(new RequireLeaderFilter(() -> hasLeader.getAsBoolean())),
            new GrpcServerMetrics(metrics, config.http().extensiveMetrics()),
            slowCallLogger,
            openTracer(),
            readiness);
    HttpRouter probeRouter = new HttpRouter();
    HttpRouter clientRouter = new HttpRouter().add("/", probeRouter);
    TransportServer server = TransportServer.listen(transportConfig, methodRegistry, clientRouter);
    transport = server;
    TransportServer metricsServer = listenForMetrics(probeRouter);
    metricsTransport = metricsServer;

    // A member that finds a running cluster gets its data from the leader.
    MemberRestore restore =
        config.restore() == null
                || config.isInitialized()
                || bootstrapMode().joins()
                || ClusterBootstrap.isClusterRunning(configured, environment.addressMapper())
            ? null
            : MemberRestore.plan(config.restore());
    RaftMemberConfig raftConfig =
        resolveRaftConfig(restore == null ? configured : restore.withOrigin(configured));
    StartupLog.logIdentity(raftConfig);
    // A member that has joined a cluster meanwhile has another ID than the flags give it.
    if (restore != null && raftConfig.memberId() == configured.memberId()) {
      restore.run(raftConfig);
    }
    RaftMember raft = RaftMember.start(raftConfig, environment, termination, metrics);
    closer.add("replica", () -> raft.stop(SHUTDOWN_TIMEOUT));
    if (config.corruption().initialCheck()) {
      runInitialCorruptCheck(raft);
    }
    ArchiveWiring.startBackup(config, raft, metrics, closer);
    LocalStore store = raft.store();
    isLearner = raft.statusReporter()::isOrdinaryLearner;
    AuthenticationManager authManager =
        AuthenticationManager.open(
            config.name(), MemberConfigMapper.authConfig(config), store, raft.statusReporter());
    closer.add("authentication manager", authManager);
    // Closed after the services, which end their streams.
    closer.add("calls in progress", () -> server.awaitDrained(DRAIN_TIMEOUT));
    hasLeader = raft.statusReporter()::hadLeaderRecently;
    Authorizer authorizer =
        new Authorizer(authManager.authenticator(), store.authStore(), raft.reads());
    if (audit != null && auditWriter != null) {
      methodRegistry.setAuditor(new AuditLog(auditWriter, audit.level(), authorizer));
    }
    methodRegistry.setClassifier(
        new PolicyClassifier(authorizer, store::policies, methodRegistry.clients()));
    raft.statusReporter()
        .setClientUsage(new ClientUsageSampler(methodRegistry.clients(), System::nanoTime)::sample);
    ReadHandler readHandler =
        new ReadHandler(
            store, authorizer, readExecutors.scans(), readExecutors.oversizeReads(), metrics);
    ResponseHeaders responseHeaders =
        new ResponseHeaders(
            raftConfig.clusterId(), raftConfig.memberId(), raft.statusReporter()::term);
    WriteHandler writeHandler =
        new WriteHandler(raft.proposals(), raft.admin(), store, authorizer, responseHeaders);
    KvService kv =
        registerServices(
            methodRegistry,
            raftConfig,
            raft,
            authorizer,
            readHandler,
            writeHandler,
            readExecutors,
            responseHeaders,
            metrics);
    new AuthService(
            authorizer, readHandler, writeHandler, readExecutors, responseHeaders, authManager)
        .register(methodRegistry);
    new HealthService(servingState).register(methodRegistry);
    servingState.addListener(raft.statusReporter()::setServing);
    new HealthHandler(
            new ReplicaHealthChecks(
                store, raft.statusReporter(), hasLeader, readiness, readHandler, readExecutors),
            metrics)
        .register(probeRouter);
    MetricsHandler metricsHandler =
        newMetricsHandler(metrics, raft, new RaftGauges(raft, raftConfig));
    ClientRegistry clients = methodRegistry.clients();
    probeRouter.addGet(
        "/metrics", metricsHandler.with(scrape -> ClientMetrics.addTo(scrape, clients)));
    clientRouter.addGet(
        "/metrics",
        metricsHandler.with(
            scrape -> {
              // The client port must not reveal user names to a client that has not logged in.
              if (!authorizer.authState().isEnabled()) {
                ClientMetrics.addTo(scrape, clients);
              }
            }));
    addClientRoutes(clientRouter, raft, methodRegistry, readExecutors);
    clientRouter.addGet(
        "/debug/vars", new DebugVarsHandler(StartupLog.effectiveFlags(config), raft));
    server.startAccepting();
    if (metricsServer != null) {
      metricsServer.startAccepting();
      closer.add("metrics transport", metricsServer);
    }
    StartupLog.logListeners(config.urls());
    closer.add("client listeners", server::drain);
    return new Member(
        config.name(),
        raft,
        new AuthBootstrap(
            config.security().rootPassword(), authManager, store.authStore(), raft.proposals()),
        readHandler,
        new WarmUp(raft, transportConfig, kv::register),
        server,
        metrics,
        servingState,
        readiness,
        closer,
        termination);
  }

  /**
   * Compares this member's KV hash with its peers' before it serves clients (etcd's initial
   * corruption check). Blocks until hashing completes.
   */
  private static void runInitialCorruptCheck(RaftMember raft) throws IOException {
    try {
      List<Long> differing = raft.backgroundTasks().findHashMismatches().get();
      if (!differing.isEmpty()) {
        throw new IOException(
            "found data inconsistency with peers: "
                + differing.stream().map(Long::toHexString).collect(Collectors.joining(", ")));
      }
    } catch (ExecutionException e) {
      throw new IOException("failed to compare KV hashes with peers", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while comparing KV hashes with peers", e);
    }
  }

  private KvService registerServices(
      MethodRegistry methodRegistry,
      RaftMemberConfig raftConfig,
      RaftMember raft,
      Authorizer authorizer,
      ReadHandler readHandler,
      WriteHandler writeHandler,
      ReadExecutors readExecutors,
      ResponseHeaders responseHeaders,
      MetricRegistry metrics) {
    int maxRequestBytes = config.limits().maxRequestBytes();
    AdmissionValidator validator =
        new AdmissionValidator(new RequestLimits(config.limits().maxTxnOps(), maxRequestBytes));
    BackendQuota quota =
        new BackendQuota(
            raft.store(),
            raft.proposals(),
            config.limits().quotaBackendBytes(),
            raft::isDiskSpaceLow,
            raft.statusReporter()::isReadReplica,
            raftConfig.memberId());
    KvService kv =
        new KvService(
            authorizer,
            quota,
            validator,
            readHandler,
            writeHandler,
            readExecutors,
            responseHeaders,
            raft.store().counters(),
            maxRequestBytes);
    kv.register(methodRegistry);
    LeaderLossMonitor leaderLossMonitor =
        new LeaderLossMonitor(config.name(), hasLeader, raftConfig.electionTimeout());
    closer.add("leader loss monitor", leaderLossMonitor);
    WatchService watch =
        new WatchService(
            raft.watchableStore(), authorizer, leaderLossMonitor, methodRegistry, responseHeaders);
    closer.add("watch service", watch);
    watch.register();
    metrics.register("tidemark_watch_send_delay_seconds", watch.sendDelaySeconds());
    LeaseGrantFactory grants = new LeaseGrantFactory(raftConfig.electionTimeout());
    LeaseService leases =
        new LeaseService(
            new LeaseService.Dependencies(
                authorizer,
                leaderLossMonitor,
                raft.store(),
                raft.keepAlives(),
                raft::leaseClock,
                readHandler,
                writeHandler,
                readExecutors,
                responseHeaders),
            quota,
            grants);
    closer.add("lease service", leases);
    leases.register(methodRegistry);
    ConcurrencyServices concurrency =
        new ConcurrencyServices(
            new ConcurrencyServices.Dependencies(
                authorizer,
                quota,
                validator,
                raft.proposals(),
                raft.watchableStore(),
                readHandler,
                readExecutors,
                grants),
            leaderLossMonitor,
            responseHeaders);
    closer.add("lock and election services", concurrency);
    concurrency.register(methodRegistry);
    ClusterService.Config clusterConfig =
        new ClusterService.Config(
            config.bootstrap().token(),
            config.bootstrap().strictReconfigCheck(),
            config.limits().maxLearners());
    new ClusterService(
            authorizer, readHandler, writeHandler, readExecutors, responseHeaders, clusterConfig)
        .register(methodRegistry);
    MaintenanceService.ServerInfo serverInfo =
        new MaintenanceService.ServerInfo(version, config.limits().quotaBackendBytes());
    new MaintenanceService(
            new MaintenanceService.Dependencies(
                authorizer,
                raft.store(),
                raft.statusReporter(),
                raft.admin(),
                raft.backgroundTasks(),
                readHandler,
                writeHandler,
                readExecutors,
                responseHeaders),
            serverInfo,
            metrics)
        .register(methodRegistry);
    HashRpcHandler hashHandler =
        new HashRpcHandler(config.name(), authorizer, readHandler, responseHeaders, metrics);
    closer.add("hash handler", hashHandler);
    hashHandler.register(methodRegistry);
    new ConsoleService(
            authorizer,
            raft.statusReporter(),
            readHandler,
            readExecutors,
            responseHeaders,
            raft::timeline)
        .register(methodRegistry);
    new PolicyService(authorizer, raft.store(), writeHandler, responseHeaders)
        .register(methodRegistry);
    new DowngradeRpcHandler(
            authorizer, raft.store(), writeHandler, responseHeaders, version.cluster())
        .register(methodRegistry);
    SnapshotRpcHandler snapshotHandler =
        new SnapshotRpcHandler(config.name(), authorizer, raft.store(), version.cluster(), metrics);
    closer.add("snapshot handler", snapshotHandler);
    snapshotHandler.register(methodRegistry);
    return kv;
  }

  /**
   * Binds {@code --listen-metrics-urls}, which serve only health and metrics. Returns null if the
   * flag is unset.
   */
  private @Nullable TransportServer listenForMetrics(HttpRouter probeRouter) throws IOException {
    List<URI> urls = config.urls().listenMetrics();
    if (urls.isEmpty()) {
      return null;
    }
    MethodRegistry noMethods = new MethodRegistry(transportConfig.maxMessageBytes());
    return TransportServer.listen(transportConfig.forMetricsUrls(urls), noMethods, probeRouter);
  }

  private MetricsHandler newMetricsHandler(
      MetricRegistry metrics, RaftMember raft, RaftGauges raftGauges) {
    MemberGauges gauges =
        new MemberGauges(raft, version, config.limits().quotaBackendBytes(), readiness::isOpen);
    Consumer<Scrape> collector =
        scrape -> {
          gauges.addTo(scrape);
          raftGauges.addTo(scrape);
          addRejections(scrape, "client", transport);
          addRejections(scrape, "metrics", metricsTransport);
          addFeatureGates(scrape);
        };
    MetricsHandler handler = new MetricsHandler(config.name(), metrics, collector);
    closer.add("metrics handler", handler);
    return handler;
  }

  /** Exports the etcd feature gates that Tidemark implements. */
  private void addFeatureGates(Scrape scrape) {
    scrape.add(
        "etcd_server_feature_enabled",
        config.corruption().initialCheck() ? 1 : 0,
        "name",
        "InitialCorruptCheck",
        "stage",
        "ALPHA");
    scrape.add(
        "etcd_server_feature_enabled",
        config.corruption().compactHashCheckInterval().isZero() ? 0 : 1,
        "name",
        "CompactHashCheck",
        "stage",
        "ALPHA");
  }

  private static void addRejections(
      Scrape scrape, String listener, @Nullable TransportServer transport) {
    scrape.add(
        "tidemark_connections_rejected_total",
        transport == null ? 0 : (double) transport.rejectedConnections(),
        "listener",
        listener);
  }

  private void addClientRoutes(
      HttpRouter router,
      RaftMember raft,
      MethodRegistry methodRegistry,
      ReadExecutors readExecutors) {
    if (config.http().gateway()) {
      new GatewayHandler(methodRegistry, readExecutors.scans()).register(router);
      new ConsoleAssetHandler().register(router);
    }
    if (config.http().pprof() || config.logging().level() == LoggingConfig.Level.DEBUG) {
      PprofHandler pprof = new PprofHandler(config.name());
      closer.add("pprof handler", pprof);
      pprof.register(router);
      LOG.atInfo().addKeyValue("path", "/debug/pprof").log("pprof is enabled");
    }
    router
        .addGet(
            "/version",
            new VersionHandler(
                version, hasLeader, () -> raft.store().clusterVersion().level().number()))
        .addGet("/tidemark/status", new StatusHandler(raft::status, readiness::isOpen));
  }

  private void closeTransport() {
    if (transport != null) {
      transport.close();
    }
    if (metricsTransport != null) {
      metricsTransport.close();
    }
  }
}
