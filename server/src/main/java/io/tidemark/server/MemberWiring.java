package io.tidemark.server;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.clusterconfig.DiscoveryConfig;
import io.tidemark.clusterconfig.LoggingConfig;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.RaftMember;
import io.tidemark.raftcore.bootstrap.ClusterBootstrap;
import io.tidemark.raftcore.bootstrap.ForceNewCluster;
import io.tidemark.raftcore.config.MemberEnvironment;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.server.discovery.Discovery;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.console.ConsoleAssetHandler;
import io.tidemark.server.http.debug.DebugVarsHandler;
import io.tidemark.server.http.debug.PprofHandler;
import io.tidemark.server.http.gateway.GatewayHandler;
import io.tidemark.server.http.probes.HealthHandler;
import io.tidemark.server.http.probes.MetricsHandler;
import io.tidemark.server.http.probes.StatusHandler;
import io.tidemark.server.http.probes.VersionHandler;
import io.tidemark.server.metrics.MetricFamilies;
import io.tidemark.server.metrics.ProcessMetrics;
import io.tidemark.server.preflight.DataDirValidator;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.LearnerCallFilter;
import io.tidemark.server.request.RaftReplica;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.RequireLeaderCheck;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.GrpcServerMetrics;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.rpc.SlowCallLogger;
import io.tidemark.server.service.auth.AuthService;
import io.tidemark.server.service.auth.AuthenticationManager;
import io.tidemark.server.service.cluster.ClusterService;
import io.tidemark.server.service.concurrency.ConcurrencyServices;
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
import io.tidemark.server.service.watch.WatchService;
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
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the object graph of one member. Used once, by one thread. */
final class MemberWiring {
  private static final Logger LOG = LoggerFactory.getLogger(MemberWiring.class);
  private static final Duration STOP_BUDGET = Duration.ofSeconds(2);

  /** Covers a restart of the discovery service. */
  private static final Duration DISCOVERY_RETRY_TIMEOUT = Duration.ofMinutes(1);

  private final MemberConfig config;
  private final TidemarkVersion version;
  private final MemberEnvironment surroundings;
  private final RaftMemberConfig settings;
  private final TransportConfig edgeSettings;
  private final ResourceCloser closing = new ResourceCloser();
  private final ReadinessGate readiness = new ReadinessGate();

  // Read by the metrics endpoint.
  private volatile @Nullable TransportServer edge;
  private volatile @Nullable TransportServer metricsEdge;

  /**
   * Blocks on asking the other members: for seconds, for a minute if none responds to a join, or
   * until all have registered with the discovery service.
   */
  MemberWiring(MemberConfig given, TidemarkVersion version, MemberEnvironment surroundings)
      throws IOException {
    this.version = version;
    this.surroundings = surroundings;
    StartupLog.starting(given, version);
    DataDirValidator.validate(given);
    this.config = discover(given);
    signCertificates();
    this.settings = settle();
    StartupLog.identified(settings);
    this.edgeSettings = MemberConfigMapper.edge(config);
  }

  /** Runs before anything is written, so that a failure leaves the data directory as it was. */
  private static MemberConfig discover(MemberConfig config) throws IOException {
    DiscoveryConfig discovery = config.discovery();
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

  private RaftMemberConfig settle() throws IOException {
    RaftMemberConfig configured = MemberConfigMapper.raft(config);
    if (config.bootstrap().forceNewCluster()) {
      Optional<RaftMemberConfig> alone = ForceNewCluster.apply(configured);
      if (alone.isPresent()) {
        return alone.get();
      }
      LOG.atWarn()
          .addKeyValue("data-dir", configured.dataDirectory())
          .log("--force-new-cluster is ignored: the data directory holds no member");
    }
    return ClusterBootstrap.resolveConfig(
        configured, bootstrapMode(), surroundings.addressMapper());
  }

  private ClusterBootstrap.Mode bootstrapMode() {
    if (config.discovery() != null) {
      return ClusterBootstrap.Mode.DISCOVERY;
    }
    return config.bootstrap().state() == BootstrapConfig.ClusterState.EXISTING
        ? ClusterBootstrap.Mode.JOIN
        : ClusterBootstrap.Mode.STATIC;
  }

  private void signCertificates() throws IOException {
    int years = config.security().selfSignedYears();
    if (config.security().client().autoTls()) {
      SelfSignedCertificates.provide(
          MemberConfigMapper.clientFixtures(config),
          hosts(config.urls().listenClient(), config.urls().listenClientHttp()),
          years);
    }
    if (config.security().peer().autoTls()) {
      SelfSignedCertificates.provide(
          MemberConfigMapper.peerFixtures(config),
          hosts(config.urls().listenPeer(), List.of()),
          years);
    }
  }

  private static List<String> hosts(List<URI> urls, List<URI> more) {
    return Stream.concat(urls.stream(), more.stream()).map(Urls::serverName).distinct().toList();
  }

  /** Starts everything; on failure nothing is left open. */
  Member start(TerminationListener ending) throws IOException {
    try {
      return build(ending);
    } catch (UncheckedIOException e) {
      closing.run();
      throw new IOException(e.getMessage(), e.getCause());
    } catch (IOException | RuntimeException e) {
      closing.run();
      throw e;
    }
  }

  private Member build(TerminationListener ending) throws IOException {
    MetricRegistry metrics = new MetricRegistry();
    ServingState serving = new ServingState();
    ReadExecutors lanes = new ReadExecutors(config.name());
    closing.add("read threads", lanes);
    // Closed after the replica, so that the last writes are still answered.
    closing.add("client port", this::closeEdge);
    RaftMember raft = RaftMember.start(settings, surroundings, ending, metrics);
    closing.add("replica", () -> raft.stop(STOP_BUDGET));
    if (config.corruption().atStart()) {
      requireSameData(raft);
    }
    Replica replica = new RaftReplica(raft);
    AuthenticationManager login =
        AuthenticationManager.open(config.name(), MemberConfigMapper.login(config), replica);
    closing.add("password threads", login);
    RequireLeaderCheck gate = new RequireLeaderCheck(raft::hasLeader);
    Authorizer guard = new Authorizer(gate, login.identities(), replica);
    ReadHandler reads = new ReadHandler(replica, guard, lanes.scans(), lanes.oversize(), metrics);
    ResponseHeaders headers =
        new ResponseHeaders(settings.clusterId(), settings.memberId(), raft::term);
    WriteHandler writes = new WriteHandler(replica, guard, headers);
    SlowCallLogger slow =
        new SlowCallLogger(config.limits().warningUnary(), config.limits().warningApply());
    MethodRegistry methods = services(replica, guard, reads, writes, lanes, headers, metrics, slow);
    new AuthService(guard, reads, writes, lanes, headers, login).register(methods);
    new HealthService(serving).register(methods);
    HttpRouter probes =
        probes(
            metrics,
            replica,
            new RaftGauges(raft, slow),
            new ReplicaHealthChecks(replica, gate, reads, lanes));
    TransportServer opened =
        TransportServer.open(
            edgeSettings,
            methods,
            pages(probes, replica, gate, methods, lanes)
                .addGet("/debug/vars", new DebugVarsHandler(StartupLog.settings(config), raft)));
    edge = opened;
    openMetricsPort(probes);
    StartupLog.serving(config.urls());
    closing.add("accepting", opened::drain);
    return new Member(
        config.name(), raft, reads, opened, metrics, serving, readiness, closing, ending);
  }

  /** Nobody is served what the others would contradict. Blocks for as long as hashing takes. */
  private static void requireSameData(RaftMember raft) throws IOException {
    try {
      List<Long> differing = raft.findHashMismatches().get();
      if (!differing.isEmpty()) {
        throw new IOException(
            "found data inconsistency with peers: "
                + differing.stream().map(Long::toHexString).collect(Collectors.joining(", ")));
      }
    } catch (ExecutionException e) {
      throw new IOException("cannot compare data with peers", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while data was compared with peers", e);
    }
  }

  private MethodRegistry services(
      Replica replica,
      Authorizer guard,
      ReadHandler reads,
      WriteHandler writes,
      ReadExecutors lanes,
      ResponseHeaders headers,
      MetricRegistry metrics,
      SlowCallLogger slow) {
    MethodRegistry methods =
        new MethodRegistry(
            edgeSettings.messageBytesMax(),
            new LearnerCallFilter(replica::isLearner),
            new GrpcServerMetrics(metrics, config.http().extensiveMetrics()),
            slow,
            readiness);
    int requestBytesMax = config.limits().maxRequestBytes();
    AdmissionValidator checks =
        new AdmissionValidator(new RequestLimits(config.limits().maxTxnOps(), requestBytesMax));
    BackendQuota quota =
        new BackendQuota(replica, config.limits().quotaBackendBytes(), settings.memberId());
    new KvService(
            guard,
            quota,
            checks,
            reads,
            writes,
            lanes,
            headers,
            replica.kvCounters(),
            requestBytesMax)
        .register(methods);
    LeaderLossMonitor leaderLoss =
        new LeaderLossMonitor(config.name(), guard.gate(), settings.electionTimeout());
    closing.add("leader checks", leaderLoss);
    WatchService watch =
        new WatchService(
            replica, guard, leaderLoss, methods, headers, TransportServer.bufferBytesMax() / 4);
    closing.add("watch streams", watch);
    watch.register();
    LeaseGrantFactory grants = new LeaseGrantFactory(settings.electionTimeout());
    LeaseService leases =
        new LeaseService(
            new LeaseService.Dependencies(
                guard, leaderLoss, replica, reads, writes, lanes, headers),
            quota,
            grants);
    closing.add("keep-alive streams", leases);
    leases.register(methods);
    ConcurrencyServices queues =
        new ConcurrencyServices(
            new ConcurrencyServices.Dependencies(
                guard, quota, checks, replica, reads, lanes, grants),
            leaderLoss,
            headers);
    closing.add("queues", queues);
    queues.register(methods);
    ClusterService.Config rules =
        new ClusterService.Config(
            config.bootstrap().token(),
            config.bootstrap().strictReconfigCheck(),
            config.limits().maxLearners());
    new ClusterService(guard, reads, writes, lanes, headers, rules).register(methods);
    MaintenanceService.ServerInfo about =
        new MaintenanceService.ServerInfo(
            version.server(), version.cluster(), config.limits().quotaBackendBytes());
    new MaintenanceService(guard, replica, reads, writes, lanes, headers, about, metrics)
        .register(methods);
    HashRpcHandler hashes = new HashRpcHandler(config.name(), guard, reads, headers, metrics);
    closing.add("hashes", hashes);
    hashes.register(methods);
    new ConsoleService(guard, replica, reads, lanes, headers).register(methods);
    new DowngradeRpcHandler(guard, replica, writes, headers, version.cluster()).register(methods);
    SnapshotRpcHandler backups =
        new SnapshotRpcHandler(config.name(), guard, replica, version.cluster(), metrics);
    closing.add("backups", backups);
    backups.register(methods);
    return methods;
  }

  /** Addresses for those who only look after members; they reach no data. */
  private void openMetricsPort(HttpRouter probes) throws IOException {
    List<URI> urls = config.urls().listenMetrics();
    if (!urls.isEmpty()) {
      MethodRegistry none = new MethodRegistry(edgeSettings.messageBytesMax());
      TransportServer opened = TransportServer.open(edgeSettings.pagesOn(urls), none, probes);
      metricsEdge = opened;
      closing.add("metrics port", opened);
    }
  }

  /** What probes and dashboards ask for. */
  private HttpRouter probes(
      MetricRegistry metrics, Replica replica, RaftGauges raftGauges, ReplicaHealthChecks probes) {
    HttpRouter pages = new HttpRouter();
    new HealthHandler(probes, metrics).register(pages);
    MemberGauges gauges =
        new MemberGauges(replica, version, config.limits().quotaBackendBytes(), readiness::isOpen);
    Consumer<MetricFamilies> figures =
        families -> {
          gauges.addTo(families);
          raftGauges.addTo(families);
          addRejections(families, "client", edge);
          addRejections(families, "metrics", metricsEdge);
          ProcessMetrics.add(families);
          addFeatureGates(families);
        };
    MetricsHandler page = new MetricsHandler(config.name(), metrics, figures);
    closing.add("metrics thread", page);
    return pages.addGet("/metrics", page);
  }

  /** Those of etcd's feature gates that have an effect here. */
  private void addFeatureGates(MetricFamilies families) {
    families.gauge(
        "etcd_server_feature_enabled{name=\"InitialCorruptCheck\",stage=\"ALPHA\"}",
        config.corruption().atStart() ? 1 : 0);
    families.gauge(
        "etcd_server_feature_enabled{name=\"CompactHashCheck\",stage=\"ALPHA\"}",
        config.corruption().afterCompaction().isZero() ? 0 : 1);
  }

  private static void addRejections(
      MetricFamilies families, String listener, @Nullable TransportServer edge) {
    families.counter(
        "tidemark_connections_rejected_total{listener=\"" + listener + "\"}",
        edge == null ? 0 : (double) edge.rejectedConnections());
  }

  private HttpRouter pages(
      HttpRouter probes,
      Replica replica,
      RequireLeaderCheck gate,
      MethodRegistry methods,
      ReadExecutors lanes) {
    HttpRouter pages = new HttpRouter().add("/", probes);
    if (config.http().gateway()) {
      new GatewayHandler(methods, lanes.scans()).register(pages);
      new ConsoleAssetHandler().register(pages);
    }
    if (config.http().pprof() || config.logging().level() == LoggingConfig.Level.DEBUG) {
      PprofHandler debugging = new PprofHandler(config.name());
      closing.add("debugging pages", debugging);
      debugging.register(pages);
      LOG.atInfo().addKeyValue("path", "/debug/pprof").log("pprof is enabled");
    }
    return pages
        .addGet(
            "/version", new VersionHandler(version.server(), version.cluster(), gate::hasLeader))
        .addGet("/tidemark/status", new StatusHandler(replica::status, readiness::isOpen));
  }

  private void closeEdge() {
    if (edge != null) {
      edge.close();
    }
  }
}
