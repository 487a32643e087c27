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
 * What this member does of its own accord: giving up history, hashing what it holds, comparing that
 * with the others, giving learners their vote. Any thread.
 */
final class BackgroundTasks implements AutoCloseable {
  private static final long PROMOTION_MILLIS = 1_000;
  private static final long ASK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final MemberCore core;
  private final BackgroundHasher digests;
  private final HashCheckContext ways = new MemberHashCheckContext();

  BackgroundTasks(MemberCore core, Consumer<RuntimeException> faults) {
    this.core = core;
    this.digests = new BackgroundHasher(core.replica::view, core.threads.digest, faults);
  }

  void start() {
    CorruptionChecker comparison =
        new CorruptionChecker(core.settings.name(), core.settings.upkeep(), ways, System::nanoTime);
    core.threads.every(CorruptionChecker.TICK.toMillis(), comparison::tick);
    CompactionSchedule.of(core.settings.upkeep(), System.nanoTime(), core.replica.revision())
        .ifPresent(this::compactBy);
    if (core.settings.upkeep().promoteLearners()) {
      LearnerAutoPromoter promotion =
          new LearnerAutoPromoter(
              core.settings.memberId(),
              core.node.group(),
              core.membership::table,
              this::propose,
              core.threads.timer);
      core.threads.every(PROMOTION_MILLIS, promotion::tick);
    }
  }

  private CompletableFuture<Boolean> propose(MemberChange change) {
    return core.proposer
        .propose(new Command.ChangeMembers(change).encode())
        .thenApply(result -> result instanceof ProposalResult.Applied);
  }

  private void compactBy(CompactionSchedule schedule) {
    AutoCompactor compactor =
        new AutoCompactor(
            core.settings.name(),
            schedule,
            new AutoCompactor.Dependencies(
                System::nanoTime,
                core.replica::revision,
                core.node::leads,
                core.proposer::propose,
                core.threads.timer));
    core.threads.every(schedule.pause().toMillis(), compactor::tick);
  }

  CompletableFuture<PeerHashKvResponse> digest(PeerHashKvRequest question) {
    return CompletableFuture.supplyAsync(() -> digests.ask(question), core.threads.complete);
  }

  CompletableFuture<List<Long>> differing() {
    return CompletableFuture.supplyAsync(
            () -> CorruptionChecker.differing(ways), core.threads.timer)
        .thenCompose(differing -> differing);
  }

  @Override
  public void close() {
    digests.close();
  }

  private final class MemberHashCheckContext implements HashCheckContext {
    @Override
    public long self() {
      return core.settings.memberId();
    }

    @Override
    public List<Long> members() {
      return core.membership.started();
    }

    @Override
    public boolean leads() {
      return core.node.leads();
    }

    @Override
    public PeerHashKvRequest now() {
      try (ReadView view = core.replica.view()) {
        return new PeerHashKvRequest(view.revision(), view.compactRevision());
      }
    }

    @Override
    public CompletableFuture<PeerHashKvResponse> ask(long member, PeerHashKvRequest question) {
      return member == self()
          ? digest(question)
          : core.channels.digest(RatisNode.peerId(member), question, ASK_NANOS);
    }

    @Override
    public void alarm(long member) {
      AlarmMember alarm =
          AlarmMember.newBuilder().setMemberID(member).setAlarm(AlarmType.CORRUPT).build();
      if (!core.replica.alarms().all().contains(alarm)) {
        var unused = core.proposer.propose(new Command.RaiseAlarm(alarm).encode());
      }
    }

    @Override
    public void later(Runnable task) {
      core.threads.later(task);
    }

    @Override
    public Executor thread() {
      return core.threads.timer;
    }
  }
}
