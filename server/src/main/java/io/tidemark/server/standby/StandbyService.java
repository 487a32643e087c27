package io.tidemark.server.standby;

import com.codahale.metrics.MetricRegistry;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.read.LinearizableReads;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the threads of a standby on one member, and connects them to its calls, status and metrics.
 * Every member has one, but it has no thread unless the cluster is a standby. Thread-safe.
 */
public final class StandbyService implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyService.class);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(50);
  private static final Duration STOP_TIMEOUT = Duration.ofMillis(200);

  /** An event is larger than the request of its put, by its revisions and its version. */
  private static final int EVENT_MARGIN_BYTES = 256 << 10;

  private final @Nullable StandbyConfig config;
  private final LocalCluster local;
  private final SourceMonitor monitor;
  private final LeaderTask follower;
  private final LeaderTask reconciler;
  private final StandbyGate gate;
  private final StandbyRpcs rpcs;
  private final ExecutorService threads;

  /** What a standby needs of the member's replica, besides the components of its services. */
  public record Dependencies(
      LinearizableReads reads,
      AppliedIndexTracker applied,
      BooleanSupplier leads,
      MetricRegistry metrics) {}

  /** Creates the service, and deletes the downloads of an earlier process. */
  public StandbyService(
      MemberConfig member, RaftMemberConfig raft, ServiceContext context, Dependencies dependencies)
      throws IOException {
    MemberLimits limits = member.limits();
    this.config = member.standby();
    this.local =
        new LocalCluster(
            context.store(),
            context.proposals(),
            dependencies.reads,
            dependencies.applied,
            dependencies.leads,
            Math.max(MemberLimits.DEFAULT_MAX_REQUEST_BYTES, limits.maxRequestBytes())
                + EVENT_MARGIN_BYTES);
    Source source = new Source(config, local);
    SourceSnapshots snapshots =
        new SourceSnapshots(
            raft.memberDirectory().resolve("standby"),
            dependencies.metrics.counter("tidemark_standby_snapshots_total"));
    this.monitor = new SourceMonitor(local, source);
    this.follower = new LeaderTask(local, source, new RevisionFollower(local, snapshots));
    this.reconciler = new LeaderTask(local, source, new Reconciler(local).repeating(snapshots));
    this.gate = new StandbyGate(local, monitor, context.validator());
    this.threads = DaemonThreads.cachedPool("tidemark-" + member.name() + "-standby");
    this.rpcs =
        new StandbyRpcs(
            context,
            new Promotion(local, source, snapshots, limits.quotaBackendBytes()),
            () -> status().orElseThrow(),
            MoreExecutors.newSequentialExecutor(threads));
    registerGauges(dependencies.metrics);
  }

  /** Checks the TLS files of a standby, without contacting its source. Blocks on file I/O. */
  public static void validate(@Nullable StandbyConfig config) throws IOException {
    if (config != null) {
      var unused = Source.tls(config);
    }
  }

  /** Returns the filter of the streams that a standby does not serve. */
  public CallFilter filter() {
    return gate;
  }

  public void register(MethodRegistry methods) {
    methods.setGate(gate);
    rpcs.register(methods);
  }

  /**
   * Makes a new cluster a standby if the flags ask for one, and starts following. Must be called
   * once, after the member has caught up with a leader and before it serves. Blocks.
   *
   * @throws IOException if the cluster has data of its own
   */
  public void start() throws IOException, InterruptedException {
    while (config != null && !local.standby().exists()) {
      tryToCreate(config);
    }
    if (local.standby().isActive()) {
      Stream.of(monitor, follower, reconciler).forEach(threads::execute);
    } else if (config != null) {
      LOG.warn("this cluster has been promoted, so --standby-of is ignored; remove it");
    }
  }

  private void tryToCreate(StandbyConfig settings) throws IOException, InterruptedException {
    StandbyCommand.Builder start =
        StandbyCommand.newBuilder()
            .setSource(
                StandbyCommand.Source.newBuilder()
                    .setUrls(Source.urls(settings))
                    .setFenceId(Fence.newId()));
    // A new cluster reaches the feature level once all of its members have started.
    boolean hasOwnData =
        local.store().clusterVersion().level().allows(KindCase.STANDBY)
            ? local
                .proposals()
                .propose(Command.of(m -> m.setStandby(start)))
                .join()
                .failure()
                .equals(Optional.of(EtcdError.NOT_STANDBY))
            : local.store().revision() > 1;
    if (local.standby().exists()) {
      return;
    }
    if (hasOwnData) {
      throw new IOException(
          "--standby-of needs a new cluster, but this one has keys, leases or users of its own; remove the flag, or start all members with empty data directories");
    }
    local.pause(RETRY_PAUSE, () -> local.standby().exists());
  }

  /** Returns this member's status, if the cluster is a standby or has been one. Does not block. */
  public Optional<StandbyStatus> status() {
    Standby standby = local.standby();
    if (!standby.exists()) {
      return Optional.empty();
    }
    if (!standby.isActive()) {
      return Optional.of(
          StandbyStatus.newBuilder().setSource(standby.source()).setState("promoted").build());
    }
    StandbyStatus.Builder status = monitor.status().setSource(standby.source());
    Stream.of(local.obstacle().orElse(""), follower.error(), reconciler.error())
        .filter(error -> !error.isEmpty())
        .findFirst()
        .ifPresent(status::setError);
    String state = standby.isLoading() ? "loading" : "following";
    return Optional.of(status.setState(standby.isHalted() ? "halted" : state).build());
  }

  private void registerGauges(MetricRegistry metrics) {
    metrics.registerGauge("tidemark_standby_active", () -> local.standby().isActive() ? 1 : 0);
    metrics.registerGauge(
        "tidemark_standby_failing",
        () -> status().filter(status -> !status.getError().isEmpty()).isPresent() ? 1 : 0);
    metrics.registerGauge(
        "tidemark_standby_lag_revisions",
        () -> status().map(StandbyStatus::getLagRevisions).orElse(0L));
    metrics.registerGauge(
        "tidemark_standby_lag_seconds",
        () -> status().map(status -> status.getLagMillis() / 1e3).orElse(0.0));
  }

  @Override
  public void close() {
    threads.shutdownNow();
    var unused = Uninterruptibles.awaitTerminationUninterruptibly(threads, STOP_TIMEOUT);
  }
}
