package io.tidemark.standby;

import com.codahale.metrics.MetricRegistry;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyResponse;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.api.tidemarkpb.VerifyStandbyResponse;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.member.config.RaftConfigMapper;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.read.LinearizableReads;
import io.tidemark.member.store.LocalStore;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.SourceConnector;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.standby.cluster.StandbyException;
import io.tidemark.standby.copy.UserCopier;
import io.tidemark.standby.grpc.GrpcSource;
import io.tidemark.standby.grpc.SourceDownloads;
import io.tidemark.standby.grpc.StandbyCalls;
import io.tidemark.standby.promotion.PromotionDriver;
import io.tidemark.statemachine.cluster.FenceAlarm;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Owns the threads of a standby on one member, and connects them to its calls, status and metrics.
 * Every member has one, but it has no thread unless the cluster has a source. Thread-safe.
 */
public final class StandbyService implements AutoCloseable {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(50);
  private static final Duration STOP_TIMEOUT = Duration.ofMillis(200);

  /** An event is larger than the request of its put, by its revisions and its version. */
  private static final int EVENT_MARGIN_BYTES = 256 << 10;

  /** etcd decodes this much history in some tens of milliseconds. */
  private static final int MAX_BACKLOG_BYTES = 32 << 20;

  private final boolean hasSource;
  private final MemberCluster local;
  private final Source source;
  private final SourceMonitor monitor;
  private final LeaderTasks tasks;
  private final ExecutorService threads;
  private final Executor oneAtATime;

  /**
   * What a standby needs of its member.
   *
   * @param directory for downloads; its contents are deleted
   */
  public record Dependencies(
      LocalStore store,
      Proposals proposals,
      LinearizableReads reads,
      AppliedIndexTracker applied,
      BooleanSupplier leads,
      Path directory,
      MetricRegistry metrics) {}

  /** The source of a member that was started without {@code --standby-of}. */
  private record UnknownSource() implements Source {
    @Override
    public List<String> urls() {
      return List.of("--standby-of");
    }

    @Override
    public SourceMember dial(String url, int round) {
      throw new StandbyException(
          "the member was started without this flag, so it cannot reach the source");
    }
  }

  /**
   * Creates the service. Blocks on file I/O.
   *
   * @throws IOException if the flags contradict the member's data
   */
  public StandbyService(MemberConfig member, Dependencies dependencies) throws IOException {
    StandbyConfig config = member.standby();
    MetricRegistry metrics = dependencies.metrics;
    SourceDownloads downloads =
        new SourceDownloads(
            dependencies.directory, metrics.counter("tidemark_standby_snapshots_total"));
    this.hasSource = config != null;
    this.local = new MemberCluster(settings(member), dependencies);
    this.threads = DaemonThreads.cachedPool("tidemark-" + member.name() + "-standby");
    this.oneAtATime = MoreExecutors.newSequentialExecutor(threads);
    this.source =
        config == null
            ? new UnknownSource()
            : new GrpcSource(config, local.settings(), downloads, threads);
    this.monitor = new SourceMonitor(local, source);
    this.tasks = new LeaderTasks(local, source);
    registerGauges(metrics);
    requireMatchingFlags(); // at once, so that the member helps no other to a majority
  }

  private static LocalCluster.Settings settings(MemberConfig member) {
    MemberLimits limits = member.limits();
    int eventBytes =
        Math.max(MemberLimits.DEFAULT_MAX_REQUEST_BYTES, limits.maxRequestBytes())
            + EVENT_MARGIN_BYTES;
    long backlogBytes =
        Math.min(MAX_BACKLOG_BYTES, RaftConfigMapper.memoryBudget(limits).heap().bytes() / 8);
    return new LocalCluster.Settings(
        eventBytes,
        (int) Math.max(2L * eventBytes, backlogBytes),
        limits.quotaBackendBytes(),
        StandbyStartup.exposesSource(member));
  }

  /** Checks the TLS files of a standby, without contacting its source. Blocks on file I/O. */
  public static void validate(@Nullable StandbyConfig config) throws IOException {
    if (config != null) {
      GrpcSource.validate(config);
    }
  }

  /**
   * Makes a new cluster a standby if the flags ask for one, and starts following. Must be called
   * once, after the member has caught up with a leader and before it serves. Blocks.
   *
   * @throws IOException if the member must not serve, with the cause and the remedy
   */
  public void start() throws IOException, InterruptedException {
    try {
      while (hasSource && local.standby() instanceof Standby.None) {
        tryToCreate();
      }
    } catch (StatusRuntimeException interrupted) {
      throw new InterruptedException();
    }
    requireMatchingFlags();
    if (local.isActive()) {
      requireProtection();
      threads.execute(monitor);
    }
    if (hasSource || local.isActive()) {
      tasks.all().forEach(threads::execute);
    }
  }

  private void requireMatchingFlags() throws IOException {
    Optional<String> refusal = StandbyStartup.refusal(local.standby(), source.urls());
    if (hasSource && refusal.isPresent()) {
      throw new IOException(refusal.get());
    }
  }

  private void tryToCreate() throws IOException {
    StandbyCommand.Builder start = StandbyCommand.newBuilder();
    start
        .getSourceBuilder()
        .setUrls(String.join(",", source.urls()))
        .setFenceId(FenceAlarm.id(ThreadLocalRandom.current().nextLong()));
    // A new cluster reaches the feature level once all of its members have started.
    boolean hasOwnData =
        local.hasLevel3()
            ? StandbyCalls.await(local.tryPropose(start)).equals(Optional.of(EtcdError.NOT_STANDBY))
            : local.store().revision() > 1;
    if (!local.await(() -> local.standby() instanceof Standby.Copy, RETRY_PAUSE) && hasOwnData) {
      throw new IOException(
          "--standby-of needs a new cluster, but this one has keys, leases or users of its own; remove the flag, or start all members with empty data directories");
    }
  }

  /** If the source does not respond now, the follower makes this check before it copies a key. */
  private void requireProtection() throws IOException {
    if (!local.settings().exposesSource() || local.store().authStore().state().isEnabled()) {
      return;
    }
    boolean isOpen = local.store().revision() > 1;
    try (SourceConnection connection = new SourceConnector(source, local).connect()) {
      isOpen |= !UserCopier.hasUsers(connection);
    } catch (StatusRuntimeException | StandbyException unreachable) {
      // The status will report it.
    }
    if (isOpen) {
      throw new IOException(UserCopier.UNPROTECTED);
    }
  }

  /** Returns whether a copied lease that has reached its deadline may expire. Does not block. */
  public boolean mayExpire(long id, Lease lease) {
    return !hasSource || tasks.mayExpire(id, lease);
  }

  /**
   * Returns a future that is empty once this member has all that the source had acknowledged before
   * this call, or else has the error.
   */
  public CompletableFuture<Optional<Status>> readBarrier() {
    return monitor.readBarrier();
  }

  /** Like {@link #readBarrier}, for one lease. */
  public CompletableFuture<Optional<Status>> leaseBarrier(long id) {
    return monitor.leaseBarrier(id);
  }

  /**
   * Compares the standby with its source. The future fails with a {@link StatusRuntimeException}.
   *
   * @param abandoned whether the caller has gone
   */
  public CompletableFuture<VerifyStandbyResponse.Builder> verify(BooleanSupplier abandoned) {
    return runCommand(
        oneAtATime,
        abandoned,
        driver -> {
          requireActive();
          return driver.verify();
        });
  }

  /** Like {@link #verify}, but aborts a promotion. It does not wait for a command in progress. */
  public CompletableFuture<PromoteStandbyResponse.Builder> abort(BooleanSupplier abandoned) {
    return runCommand(
        threads,
        abandoned,
        driver -> {
          if (local.standby() instanceof Standby.Promoted) {
            throw new StandbyException(
                "the promotion has completed, so this cluster takes writes and the source must stay fenced; move the clients here, and stop the source");
          }
          requireActive();
          return driver.abort().setSource(local.progress().source().getUrls());
        });
  }

  /** Like {@link #verify}, but promotes the standby. */
  public CompletableFuture<PromoteStandbyResponse.Builder> promote(
      PromoteStandbyRequest request, BooleanSupplier abandoned) {
    return runCommand(oneAtATime, abandoned, driver -> promote(driver, request));
  }

  private PromoteStandbyResponse.Builder promote(
      PromotionDriver driver, PromoteStandbyRequest request) throws IOException {
    if (local.standby() instanceof Standby.Promoted promoted) {
      return PromoteStandbyResponse.newBuilder()
          .setSource(promoted.progress().source().getUrls())
          .setRehearsal(promoted.promotion().getRehearsal())
          .setAlreadyPromoted(true);
    }
    requireActive();
    if (request.getBumpRevision() < 0 || request.getBumpRevision() > RevisionBump.MAX_AMOUNT) {
      throw new StandbyException("the bump must be from 1 to " + RevisionBump.MAX_AMOUNT);
    }
    StandbyStatus last = status().orElseThrow();
    PromoteStandbyResponse.Builder response =
        driver.promote(request, last.getSourceRevision()).setSource(last.getSource());
    return request.getForce() ? response.setLastStatus(last) : response;
  }

  private void requireActive() {
    if (!local.isActive()) {
      throw Status.FAILED_PRECONDITION
          .withDescription(EtcdError.NOT_STANDBY.message())
          .asRuntimeException();
    }
  }

  private interface Operation<T> {
    T run(PromotionDriver driver) throws IOException;
  }

  private <T> CompletableFuture<T> runCommand(
      Executor executor, BooleanSupplier abandoned, Operation<T> operation) {
    Runnable checkpoint =
        () -> {
          if (abandoned.getAsBoolean()) {
            throw Status.CANCELLED.asRuntimeException();
          }
        };
    return CompletableFuture.supplyAsync(
        () -> {
          try (PromotionDriver driver = new PromotionDriver(local, source, checkpoint)) {
            checkpoint.run();
            local.catchUp();
            return operation.run(driver);
          } catch (IOException | StatusRuntimeException | StandbyException e) {
            // A client would take the source's code, such as that of a rejected token, for this
            // member's.
            Status code =
                StandbyException.isOutage(e) ? Status.ABORTED : Status.FAILED_PRECONDITION;
            throw code.withDescription(StandbyException.describe(e)).asRuntimeException();
          }
        },
        executor);
  }

  /** Returns this member's status, if the cluster is a standby or has been one. Does not block. */
  public Optional<StandbyStatus> status() {
    return switch (local.standby()) {
      case Standby.None _ -> Optional.empty();
      case Standby.Active active -> withSource(active, tasks.status(active, monitor.status()));
      case Standby.Promoted promoted -> withSource(promoted, tasks.status(promoted, hasSource));
    };
  }

  private static Optional<StandbyStatus> withSource(Standby.Copy standby, StandbyStatus status) {
    return Optional.of(status.toBuilder().setSource(standby.progress().source().getUrls()).build());
  }

  private void registerGauges(MetricRegistry metrics) {
    metrics.registerGauge(
        "tidemark_standby_promoting",
        () -> local.isActive() && local.progress().promoting() ? 1 : 0);
    metrics.registerGauge("tidemark_standby_active", () -> local.isActive() ? 1 : 0);
    metrics.registerGauge("tidemark_standby_failing", () -> local.isActive() && hasError() ? 1 : 0);
    metrics.registerGauge(
        "tidemark_standby_source_unsafe", () -> !local.isActive() && hasError() ? 1 : 0);
    metrics.registerGauge(
        "tidemark_standby_lag_revisions",
        () -> status().map(StandbyStatus::getLagRevisions).orElse(0L));
    metrics.registerGauge(
        "tidemark_standby_lag_seconds",
        () -> status().map(status -> status.getLagMillis() / 1e3).orElse(0.0));
  }

  private boolean hasError() {
    return status().filter(status -> !status.getError().isEmpty()).isPresent();
  }

  @Override
  public void close() {
    threads.shutdownNow();
    var unused = Uninterruptibles.awaitTerminationUninterruptibly(threads, STOP_TIMEOUT);
  }
}
