package io.tidemark.server;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.clusterconfig.AuditLogConfig;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.member.RaftMember;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.audit.AuditLog;
import io.tidemark.server.logging.BoundedLogWriter;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.LearnerCallFilter;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequireLeaderFilter;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.request.UserClassifier;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.request.WritePipeline;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.CallInterceptors;
import io.tidemark.server.rpc.CallTracer;
import io.tidemark.server.rpc.GrpcServerMetrics;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.rpc.SlowCallLogger;
import io.tidemark.server.service.ClientUsageSampler;
import io.tidemark.server.service.ClusterService;
import io.tidemark.server.service.ConsoleService;
import io.tidemark.server.service.HealthService;
import io.tidemark.server.service.InitialMemberNames;
import io.tidemark.server.service.KvService;
import io.tidemark.server.service.auth.AuthService;
import io.tidemark.server.service.auth.AuthenticationManager;
import io.tidemark.server.service.concurrency.ConcurrencyServices;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.server.service.lease.LeaseService;
import io.tidemark.server.service.maintenance.DowngradeRpcHandler;
import io.tidemark.server.service.maintenance.HashRpcHandler;
import io.tidemark.server.service.maintenance.MaintenanceService;
import io.tidemark.server.service.maintenance.SnapshotRpcHandler;
import io.tidemark.server.service.watch.WatchService;
import io.tidemark.standby.StandbyService;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.statemachine.request.RequestLimits;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Builds the gRPC services of a member, and the components that they share. */
record ServiceWiring(
    MemberConfig config,
    TidemarkVersion version,
    RaftMemberConfig raftConfig,
    RaftMember raft,
    MetricRegistry metrics) {
  ServiceContext newContext(Authenticator authenticator, ReadExecutors readExecutors) {
    LocalStore store = raft.store();
    MemberLimits limits = config.limits();
    Authorizer authorizer = new Authorizer(authenticator, store.authStore(), raft.reads());
    ResponseHeaders headers =
        new ResponseHeaders(
            raftConfig.clusterId(), raftConfig.memberId(), raft.statusReporter()::term);

    BackendQuota quota =
        new BackendQuota(
            store,
            raft.proposals(),
            limits.quotaBackendBytes(),
            raft.prober()::memory,
            raft.statusReporter()::isReadReplica,
            raftConfig.memberId());
    raft.statusReporter().setQuota(limits.quotaBackendBytes(), quota::rejectedCost);
    ReadHandler readHandler =
        new ReadHandler(
            store,
            authorizer,
            readExecutors.scans(),
            readExecutors.oversizeReads(),
            raftConfig.memory().heap(),
            metrics);
    AdmissionValidator validator =
        new AdmissionValidator(new RequestLimits(limits.maxTxnOps(), limits.maxRequestBytes()));
    return new ServiceContext(
        store,
        quota,
        authorizer,
        validator,
        readExecutors,
        readHandler,
        new WriteHandler(
            new WritePipeline(raft.store(), quota, validator, authorizer, quota),
            raft.admin(),
            store,
            readHandler,
            readExecutors.shortReads(),
            headers),
        headers);
  }

  StandbyService newStandby(ServiceContext context) throws IOException {
    StatusReporter status = raft.statusReporter();
    StandbyService standby =
        new StandbyService(
            config,
            new StandbyService.Dependencies(
                context.store(),
                context.proposals(),
                raft.reads(),
                raft.appliedIndex(),
                () -> status.readyLeaderTerm() >= 0,
                raftConfig.memberDirectory().resolve("standby"),
                metrics));
    raft.leases().lessor().setExpiryTest(standby::mayExpire);
    status.setStandbyStatus(standby::status);
    return standby;
  }

  /** Returns a registry without methods, whose calls pass through the member's interceptors. */
  MethodRegistry newRegistry(
      Authorizer authorizer,
      ReadinessGate readiness,
      CallFilter standbyFilter,
      CallTracer tracer,
      @Nullable BoundedLogWriter auditWriter) {
    MemberLimits limits = config.limits();
    StatusReporter status = raft.statusReporter();
    AuditLogConfig audit = config.logging().audit();
    ClientRegistry clients = new ClientRegistry();
    status.setClientUsage(new ClientUsageSampler(clients, System::nanoTime)::sample);
    return new MethodRegistry(
        limits.maxMessageBytes(),
        raftConfig.memory().heap().largestRequestBytes(),
        clients,
        new CallInterceptors(
            readiness,
            new LearnerCallFilter(status::isOrdinaryLearner)
                .andThen(new RequireLeaderFilter(status::hadLeaderRecently, this::leasesHaveLeader))
                .andThen(standbyFilter),
            new UserClassifier(authorizer, clients),
            new GrpcServerMetrics(metrics, config.http().extensiveMetrics()),
            new SlowCallLogger(
                limits.warningUnaryRequestDuration(), limits.warningApplyDuration(), metrics),
            tracer,
            audit == null || auditWriter == null
                ? null
                : new AuditLog(auditWriter, audit.level(), authorizer)));
  }

  /**
   * Registers the services. Those with streams or threads end their calls when {@code resources}
   * closes.
   */
  void register(
      MethodRegistry methods,
      ServiceContext context,
      AuthenticationManager authManager,
      HealthService health,
      ResourceCloser resources) {
    String name = config.name();
    MemberLimits limits = config.limits();
    BootstrapConfig bootstrap = config.bootstrap();
    new KvService(context, limits.maxRequestBytes()).register(methods);
    new AuthService(context, authManager).register(methods);
    new ClusterService(
            context,
            bootstrap.token(),
            bootstrap.strictReconfigCheck(),
            limits.maxLearners(),
            new InitialMemberNames(raftConfig.initialMembers(), bootstrap.initialCluster()))
        .register(methods);
    new MaintenanceService(
            context,
            raft.statusReporter(),
            raft.admin(),
            raft.backgroundTasks(),
            version,
            limits.quotaBackendBytes(),
            metrics)
        .register(methods);
    new DowngradeRpcHandler(context, version.cluster()).register(methods);
    new ConsoleService(context, raft.statusReporter(), raft.statusReporter()::timeline)
        .register(methods);
    health.register(methods);

    LeaseGrantFactory grants = new LeaseGrantFactory(raftConfig.electionTimeout());
    StreamTerminator leaderLoss =
        resources.add(
            "leader loss monitor",
            new StreamTerminator(
                name, raft.statusReporter()::hadLeaderRecently, raftConfig.electionTimeout()));
    WatchService watch =
        new WatchService(
            raft.watchableStore(),
            context.authorizer(),
            leaderLoss,
            methods,
            context.responseHeaders());
    resources.add("watch service", watch).register();
    metrics.register("tidemark_watch_send_delay_seconds", watch.sendDelaySeconds());
    StreamTerminator leaseLeaderLoss =
        resources.add(
            "leader loss monitor of leases",
            new StreamTerminator(name, this::leasesHaveLeader, raftConfig.electionTimeout()));
    raft.store().onFenced(leaderLoss::onFenced);
    raft.store().onFenced(leaseLeaderLoss::onFenced);
    resources
        .add("lease service", new LeaseService(context, leaseLeaderLoss, raft.leases(), grants))
        .register(methods);
    resources
        .add(
            "lock and election services",
            new ConcurrencyServices(context, leaderLoss, raft.watchableStore(), grants))
        .register(methods);
    resources.add("hash handler", new HashRpcHandler(context, name, metrics)).register(methods);
    resources
        .add("snapshot handler", new SnapshotRpcHandler(context, name, version.cluster(), metrics))
        .register(methods);
  }

  private boolean leasesHaveLeader() {
    return raft.leases().hasLeader() || raft.statusReporter().hadLeaderRecently();
  }
}
