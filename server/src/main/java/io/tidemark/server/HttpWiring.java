package io.tidemark.server;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.member.RaftMember;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.console.ConsoleAssetHandler;
import io.tidemark.server.http.gateway.GatewayHandler;
import io.tidemark.server.http.monitoring.DebugVarsHandler;
import io.tidemark.server.http.monitoring.HealthHandler;
import io.tidemark.server.http.monitoring.MetricsHandler;
import io.tidemark.server.http.monitoring.StatusHandler;
import io.tidemark.server.http.monitoring.VersionHandler;
import io.tidemark.server.metrics.ClientMetrics;
import io.tidemark.server.metrics.Scrape;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.ReadinessGate;
import java.util.function.Consumer;

/** Builds the HTTP endpoints of a member. */
final class HttpWiring {
  /** The endpoints of {@code --listen-metrics-urls}: only health and metrics. */
  final HttpRouter probeRouter = new HttpRouter();

  final HttpRouter clientRouter = new HttpRouter().add("/", probeRouter);

  /**
   * Registers the endpoints, and adds those with threads to {@code resources}.
   *
   * @param transportMetrics adds the metrics of the listeners to a scrape
   */
  HttpWiring(
      ServiceWiring member,
      ServiceContext context,
      MethodRegistry methods,
      Consumer<Scrape> transportMetrics,
      ResourceCloser resources) {
    MemberConfig config = member.config();
    RaftMember raft = member.raft();
    StatusReporter status = raft.statusReporter();
    ReadinessGate readiness = methods.readiness();
    new HealthHandler(new ReplicaHealthChecks(context, status, readiness), member.metrics())
        .register(probeRouter);

    MemberGauges memberGauges =
        new MemberGauges(
            status,
            raft.store(),
            raft.watchableStore(),
            member.version(),
            config,
            readiness::isOpen);
    RaftGauges raftGauges =
        new RaftGauges(
            raft.log(),
            raft::proposerStats,
            raft.reads(),
            raft.store(),
            raft.admin(),
            member.raftConfig());
    Consumer<Scrape> gauges =
        transportMetrics
            .andThen(ClientMetrics::addRejections)
            .andThen(memberGauges::addTo)
            .andThen(raftGauges::addTo);
    MetricsHandler metrics =
        resources.add(
            "metrics handler", new MetricsHandler(config.name(), member.metrics(), gauges));
    probeRouter.addGet(
        "/metrics",
        metrics.with(scrape ->
            ClientMetrics.addTo(scrape, methods.clients(), config.http().metricsNameUsers())));
    clientRouter.addGet(
        "/metrics",
        metrics.with(scrape -> {
          // The client port must not reveal other clients to one that has not logged in.
          if (!context.authorizer().authState().isEnabled()) {
            ClientMetrics.addTo(scrape, methods.clients(), false);
          }
        }));

    if (config.http().gateway() && config.http().console()) {
      new GatewayHandler(methods).register(clientRouter);
      new ConsoleAssetHandler().register(clientRouter);
    } else if (config.http().gateway()) {
      new GatewayHandler(methods).registerWithoutConsole(clientRouter);
    }
    clientRouter
        .addGet(
            "/version",
            new VersionHandler(
                member.version(),
                status::hadLeaderRecently,
                () -> raft.store().clusterVersion().level().number()))
        .addGet("/tidemark/status", new StatusHandler(status::status, readiness::isOpen))
        .addGet("/debug/vars", new DebugVarsHandler(StartupLog.effectiveFlags(config), status));
  }
}
