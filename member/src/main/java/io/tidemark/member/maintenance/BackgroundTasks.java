package io.tidemark.member.maintenance;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.membership.FeatureLevelMonitor;
import io.tidemark.member.membership.JoinCoordinator;
import io.tidemark.member.membership.LearnerAutoPromoter;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.monitor.PeerProber;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs a member's periodic maintenance: auto-compaction, KV hashing, the corruption check,
 * disarming NOSPACE, counting the usage of quotas, automatic membership changes and raising the
 * feature level. Also runs maintenance on request. Thread-safe.
 */
public final class BackgroundTasks implements AutoCloseable {
  private static final long PROMOTION_CHECK_MILLIS = 1_000;
  private static final Duration FEATURE_LEVEL_CHECK_INTERVAL = Duration.ofMillis(500);
  private static final Duration QUOTA_CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final long RPC_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RaftMemberConfig config;
  private final ReplicatedLog log;
  private final LocalReplica replica;
  private final MembershipManager membership;
  private final Proposals proposer;
  private final MemberRpc rpc;
  private final MemberExecutors executors;
  private final BackgroundHasher hasher;
  private final FeatureLevelMonitor levelMonitor;
  private final OnDemandTimer levelTimer;
  private final CorruptionChecker corruptionChecker;
  private final OnDemandTimer corruptionTimer;
  private final QuotaAlarmMonitor quotaAlarms;
  private final OnDemandTimer quotaTimer;
  private final QuotaCountMonitor quotaCounts;
  private final JoinCoordinator joinCoordinator;
  private final LeaderPlacementDriver leaderPlacement;
  private final HashCheckContext hashCheckContext = new MemberHashCheckContext();

  public BackgroundTasks(
      MemberContext context,
      MembershipManager membership,
      Proposals proposer,
      StatusReporter statusReporter,
      PeerProber prober,
      Consumer<RuntimeException> errorHandler) {
    this.config = context.config();
    this.log = context.log();
    this.replica = context.replica();
    this.membership = membership;
    this.proposer = proposer;
    this.rpc = context.rpc();
    this.executors = context.executors();
    this.hasher = new BackgroundHasher(replica::completeView, executors.hash, errorHandler);
    this.joinCoordinator =
        new JoinCoordinator(
            config.memberId(),
            config.backgroundTasks().autopilot(),
            log.group(),
            new JoinContext(prober),
            task -> Thread.ofVirtual().name("tidemark-" + config.name() + "-join").start(task));
    this.leaderPlacement = new LeaderPlacementDriver(context, membership, prober);
    this.levelMonitor =
        new FeatureLevelMonitor(
            SupportedLevels.OF_PROCESS,
            new FeatureLevelMonitor.Dependencies(
                log.group()::isLeaderReady,
                replica::clusterVersion,
                statusReporter::clusterStatus,
                proposer::propose,
                executors.timer));
    this.levelTimer =
        new OnDemandTimer(executors.timer, FEATURE_LEVEL_CHECK_INTERVAL, this::tickLevelMonitor);
    this.corruptionChecker =
        new CorruptionChecker(
            config.name(), config.backgroundTasks(), hashCheckContext, System::nanoTime);
    this.corruptionTimer =
        new OnDemandTimer(executors.timer, CorruptionChecker.TICK, this::tickCorruptionChecker);
    this.quotaAlarms =
        new QuotaAlarmMonitor(
            replica::alarms, statusReporter::clusterStatus, this::proposeAsRoot, executors.timer);
    this.quotaTimer =
        new OnDemandTimer(executors.timer, QUOTA_CHECK_INTERVAL, this::tickQuotaAlarms);
    this.quotaCounts =
        new QuotaCountMonitor(
            replica, log.leadership()::isLeader, proposer::propose, executors.hash);
  }

  public void start() {
    CompactionSchedule.of(config.backgroundTasks(), System.nanoTime(), replica.revision())
        .ifPresent(this::startAutoCompactor);
    if (config.backgroundTasks().autoPromoteLearners()) {
      LearnerAutoPromoter promoter =
          new LearnerAutoPromoter(
              config.memberId(),
              log.group(),
              membership::membersExceptReadReplicas,
              change -> proposeAsRoot(change).thenApply(Optional::isEmpty),
              executors.timer);
      executors.schedulePeriodic(PROMOTION_CHECK_MILLIS, promoter::tick);
    }
  }

  /** Starts the checks that only a leader runs. They end by themselves on any other member. */
  public void onLeaderEvent() {
    leaderPlacement.onLeaderEvent();
    levelTimer.arm();
    corruptionTimer.arm();
    watchAlarms();
    countQuotas();
  }

  public LeaderPlacementDriver leaderPlacement() {
    return leaderPlacement;
  }

  /** Starts the leader's count of the quotas that are new, or that a compaction has changed. */
  public void countQuotas() {
    quotaCounts.wakeUp();
  }

  /** Starts the leader's checks for the end of a NOSPACE alarm, if there is one. Does not block. */
  public void watchAlarms() {
    if (!replica.alarms().raised().isEmpty()) {
      quotaTimer.arm();
    }
  }

  private void tickQuotaAlarms() {
    if (log.leadership().isLeader() && quotaAlarms.tick()) {
      quotaTimer.arm();
    }
  }

  private void tickLevelMonitor() {
    if (levelMonitor.needsTick()) {
      levelMonitor.tick();
      levelTimer.arm();
    }
  }

  private void tickCorruptionChecker() {
    corruptionChecker.tick();
    corruptionChecker.untilNextTick().ifPresent(corruptionTimer::armAfter);
  }

  /**
   * On the leader, raises the feature level if it can be raised, without waiting for the periodic
   * check. Does not block.
   */
  public void checkFeatureLevel() {
    executors.timer.execute(() -> Futures.logFailure(levelMonitor.check()));
  }

  public CompletableFuture<JoinResponse> join(JoinRequest request) {
    return joinCoordinator.join(request);
  }

  /** The user root always exists while authentication is enabled. */
  private CompletableFuture<Optional<EtcdError>> proposeAsRoot(Command command) {
    AuthInfo root = new AuthInfo(AuthState.ROOT, replica.authStore().state().revision());
    return proposer.propose(command.withUser(root)).thenApply(ProposalResult::failure);
  }

  private void startAutoCompactor(CompactionSchedule schedule) {
    AutoCompactor compactor =
        new AutoCompactor(
            config.name(),
            schedule,
            new AutoCompactor.Dependencies(
                System::nanoTime,
                replica::revision,
                () -> log.leadership().isLeader() && !replica.isStandby(),
                proposer::propose,
                executors.timer));
    executors.schedulePeriodic(schedule.pollInterval().toMillis(), compactor::tick);
  }

  public CompletableFuture<PeerHashKvResponse> hashKv(PeerHashKvRequest request) {
    return CompletableFuture.supplyAsync(() -> hasher.getOrStart(request), executors.completion);
  }

  /**
   * Returns a future that completes once all compacted history has been physically removed from the
   * local store, and fails if that removal fails. Blocks neither the caller nor reads and writes.
   */
  public CompletableFuture<Void> defragment() {
    return CompletableFuture.runAsync(
            () -> {
              Failpoint.BEFORE_DEFRAG.hit();
              Failpoint.DEFRAG_FAIL.hit();
            },
            executors.background)
        .thenCompose(unused -> replica.defragment());
  }

  /**
   * Compares this member's KV hash with those of the peers that can currently be compared. Takes as
   * long as hashing the whole store.
   *
   * @return a future with the IDs of the members whose hash differs, completed on a member thread
   */
  public CompletableFuture<List<Long>> findHashMismatches() {
    return CompletableFuture.supplyAsync(
            () -> CorruptionChecker.findMismatches(hashCheckContext), executors.timer)
        .thenCompose(mismatches -> mismatches);
  }

  @Override
  public void close() {
    quotaCounts.close();
    hasher.close();
  }

  private final class JoinContext implements JoinCoordinator.Cluster {
    private final PeerProber prober;

    JoinContext(PeerProber prober) {
      this.prober = prober;
    }

    @Override
    public String timeline() {
      return log.addressBook().timeline();
    }

    @Override
    public boolean isAuthEnabled() {
      return replica.authStore().state().isEnabled();
    }

    @Override
    public List<Member> members() {
      return membership.members();
    }

    @Override
    public Set<Long> readReplicas() {
      return membership.readReplicas();
    }

    @Override
    public CompletableFuture<Long> joiningIdAt(String peerUrl) {
      return DiscoveryRpc.identify(log.openChannel(URI.create(peerUrl)), 2 * RPC_TIMEOUT_NANOS)
          .handle((response, failure) -> failure == null ? response.getJoiningId() : 0);
    }

    @Override
    public CompletableFuture<Boolean> isActive(long id) {
      CompletableFuture<Boolean> active =
          CompletableFuture.completedFuture(prober.hasJustStarted() || prober.isActive(id));
      DescribeClusterRequest request = DescribeClusterRequest.newBuilder().setMemberId(id).build();
      for (long peer : membership.peerIds()) {
        active =
            active.thenCombine(
                rpc.describe(PeerIds.of(peer), request, RPC_TIMEOUT_NANOS)
                    .handle((response, failure) ->
                        failure == null
                            && response.getDirectory().getTimeline().equals(timeline())
                            && (response.getMemberActive() || response.getMemberId() == id)),
                Boolean::logicalOr);
      }
      return active;
    }

    @Override
    public CompletableFuture<Optional<EtcdError>> propose(Command change) {
      return proposeAsRoot(change);
    }
  }

  private final class MemberHashCheckContext implements HashCheckContext {
    @Override
    public long localMemberId() {
      return config.memberId();
    }

    @Override
    public List<Long> memberIds() {
      return membership.startedMemberIds();
    }

    @Override
    public boolean isLeader() {
      return log.leadership().isLeader();
    }

    @Override
    public PeerHashKvRequest currentRequest() {
      // A view may wait for the disk. In this order, the revision is never the lower of the two.
      long compactRevision = replica.compactRevision();
      return BackgroundHasher.request(replica.revision(), compactRevision);
    }

    @Override
    public CompletableFuture<PeerHashKvResponse> fetchHash(long member, PeerHashKvRequest request) {
      return member == localMemberId()
          ? hashKv(request)
          : rpc.hashKv(PeerIds.of(member), request, RPC_TIMEOUT_NANOS);
    }

    @Override
    public void raiseCorruptAlarm(long member) {
      AlarmMember alarm =
          AlarmMember.newBuilder().setMemberID(member).setAlarm(AlarmType.CORRUPT).build();
      if (!replica.alarms().all().contains(alarm)) {
        var unused = proposer.propose(Command.of(m -> m.setRaiseAlarm(alarm)));
      }
    }

    @Override
    public void retryLater(Runnable task) {
      executors.retryLater(task);
    }

    @Override
    public Executor executor() {
      return executors.timer;
    }
  }
}
