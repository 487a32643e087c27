package io.tidemark.raftcore;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.compactor.AutoCompactor;
import io.tidemark.raftcore.compactor.CompactionSchedule;
import io.tidemark.raftcore.corruption.BackgroundHasher;
import io.tidemark.raftcore.corruption.CorruptionChecker;
import io.tidemark.raftcore.corruption.HashCheckContext;
import io.tidemark.raftcore.membership.LearnerAutoPromoter;
import io.tidemark.raftcore.peer.PeerHashKvRequest;
import io.tidemark.raftcore.peer.PeerHashKvResponse;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.member.MemberChange;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs a member's periodic maintenance: auto-compaction, KV hashing, the corruption check and
 * automatic learner promotion. Thread-safe.
 */
final class BackgroundTasks implements AutoCloseable {
  private static final long PROMOTION_CHECK_MILLIS = 1_000;
  private static final long RPC_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final MemberCore core;
  private final BackgroundHasher hasher;
  private final HashCheckContext hashCheckContext = new MemberHashCheckContext();

  BackgroundTasks(MemberCore core, Consumer<RuntimeException> errorHandler) {
    this.core = core;
    this.hasher = new BackgroundHasher(core.replica::view, core.executors.hash, errorHandler);
  }

  void start() {
    CorruptionChecker checker =
        new CorruptionChecker(
            core.config.name(), core.config.backgroundTasks(), hashCheckContext, System::nanoTime);
    core.executors.schedulePeriodic(CorruptionChecker.TICK.toMillis(), checker::tick);
    CompactionSchedule.of(core.config.backgroundTasks(), System.nanoTime(), core.replica.revision())
        .ifPresent(this::startAutoCompactor);
    if (core.config.backgroundTasks().autoPromoteLearners()) {
      LearnerAutoPromoter promoter =
          new LearnerAutoPromoter(
              core.config.memberId(),
              core.node.group(),
              core.membership::members,
              this::propose,
              core.executors.timer);
      core.executors.schedulePeriodic(PROMOTION_CHECK_MILLIS, promoter::tick);
    }
  }

  private CompletableFuture<Boolean> propose(MemberChange change) {
    return core.proposer
        .propose(new Command.ChangeMembers(change).encode())
        .thenApply(result -> result instanceof ProposalResult.Applied);
  }

  private void startAutoCompactor(CompactionSchedule schedule) {
    AutoCompactor compactor =
        new AutoCompactor(
            core.config.name(),
            schedule,
            new AutoCompactor.Dependencies(
                System::nanoTime,
                core.replica::revision,
                core.node::isLeader,
                core.proposer::propose,
                core.executors.timer));
    core.executors.schedulePeriodic(schedule.pollInterval().toMillis(), compactor::tick);
  }

  CompletableFuture<PeerHashKvResponse> hashKv(PeerHashKvRequest request) {
    return CompletableFuture.supplyAsync(
        () -> hasher.getOrStart(request), core.executors.completion);
  }

  CompletableFuture<List<Long>> findHashMismatches() {
    return CompletableFuture.supplyAsync(
            () -> CorruptionChecker.findMismatches(hashCheckContext), core.executors.timer)
        .thenCompose(mismatches -> mismatches);
  }

  @Override
  public void close() {
    hasher.close();
  }

  private final class MemberHashCheckContext implements HashCheckContext {
    @Override
    public long localMemberId() {
      return core.config.memberId();
    }

    @Override
    public List<Long> memberIds() {
      return core.membership.startedMemberIds();
    }

    @Override
    public boolean isLeader() {
      return core.node.isLeader();
    }

    @Override
    public PeerHashKvRequest currentRequest() {
      try (ReadView view = core.replica.view()) {
        return new PeerHashKvRequest(view.revision(), view.compactRevision());
      }
    }

    @Override
    public CompletableFuture<PeerHashKvResponse> fetchHash(long member, PeerHashKvRequest request) {
      return member == localMemberId()
          ? hashKv(request)
          : core.peerClient.hashKv(RatisNode.peerId(member), request, RPC_TIMEOUT_NANOS);
    }

    @Override
    public void raiseCorruptAlarm(long member) {
      AlarmMember alarm =
          AlarmMember.newBuilder().setMemberID(member).setAlarm(AlarmType.CORRUPT).build();
      if (!core.replica.alarms().all().contains(alarm)) {
        var unused = core.proposer.propose(new Command.RaiseAlarm(alarm).encode());
      }
    }

    @Override
    public void retryLater(Runnable task) {
      core.executors.retryLater(task);
    }

    @Override
    public Executor executor() {
      return core.executors.timer;
    }
  }
}
