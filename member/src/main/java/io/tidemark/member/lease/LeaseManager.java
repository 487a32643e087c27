package io.tidemark.member.lease;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.readindex.NotLeaderException;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.lease.LeaseChanges;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Owns a member's lease components: its estimate of the {@link LeaseClock}, the {@link Lessor} that
 * runs while it is the leader, and the batcher that sends its keep-alives to the leader's lessor.
 * Thread-safe; no method blocks.
 */
public final class LeaseManager implements AutoCloseable {
  /** Timeout of a renewal RPC, which needs a quorum. The caller retries after a timeout. */
  private static final long RENEW_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final RatisNode node;
  private final MemberRpc rpc;
  private final LeaseState state;
  private final LeaseClock clock;
  private final LeaseMetrics metrics;
  private final Lessor lessor;
  private final KeepAliveBatcher keepAlives;

  /**
   * Creates the components.
   *
   * @param incarnationId identifies this run of the member in the lessor's entries
   * @param requestTick asks for a call of the batcher's {@code tick}
   */
  public LeaseManager(
      RaftMemberConfig config,
      LongSupplier nanoClock,
      BatchId incarnationId,
      LeaseState state,
      RatisNode node,
      MemberRpc rpc,
      MemberExecutors executors,
      Runnable requestTick,
      MetricRegistry registry) {
    this.node = node;
    this.rpc = rpc;
    this.state = state;
    this.clock = new LeaseClock(nanoClock, state.leases().clock());
    this.metrics = new LeaseMetrics(registry);
    OnDemandTimer timer =
        new OnDemandTimer(executors.lease, Duration.ofMillis(Lessor.TICK_MILLIS), this::tickLessor);
    this.lessor =
        new Lessor(
            new LocalLog(node),
            state,
            clock,
            config.electionTimeout(),
            incarnationId,
            new LeaseThread(executors.lease),
            timer::arm,
            metrics);
    this.keepAlives =
        new KeepAliveBatcher(
            this::renewOnLeader,
            () -> node.leader() != null,
            config.requestTimeout(),
            config.memory().heap(),
            requestTick,
            executors.completion);
  }

  public LeaseClock clock() {
    return clock;
  }

  public Lessor lessor() {
    return lessor;
  }

  public KeepAliveBatcher keepAlives() {
    return keepAlives;
  }

  /** Called on the apply thread. */
  public void onApplied(AppliedEntry entry) {
    if (entry.leases() != LeaseChanges.NONE) {
      metrics.record(entry.leases(), state.leases());
      if (entry.leases().clock() != LeaseChanges.CLOCK_UNCHANGED) {
        clock.onLoggedTime(entry.leases().clock());
      }
    }
    lessor.onApplied(entry);
  }

  /** Called on the apply thread, after a snapshot has replaced the store. */
  public void onRestored() {
    clock.onLoggedTime(state.leases().clock());
  }

  public void onLeaderEvent() {
    lessor.wakeUp();
    keepAlives.onLeaderEvent();
  }

  @Override
  public void close() {
    keepAlives.close();
    lessor.close();
  }

  private void tickLessor() {
    lessor.tick();
  }

  private CompletableFuture<long[]> renewOnLeader(long[] ids) {
    String leader = node.leader();
    if (leader == null) {
      return CompletableFuture.failedFuture(new NotLeaderException());
    }
    return leader.equals(node.id())
        ? lessor.renew(ids)
        : rpc.keepAlive(leader, ids, RENEW_TIMEOUT_NANOS);
  }

  private record LocalLog(RatisNode node) implements LeaderLog {
    @Override
    public long readyLeaderTerm() {
      return node.readyLeaderTerm();
    }

    @Override
    public CompletableFuture<SubmitResult> submit(ByteString entry) {
      return node.submit(entry);
    }
  }

  private record LeaseThread(ScheduledExecutorService thread) implements LeaseExecutor {
    @Override
    public void execute(Runnable task) {
      thread.execute(task);
    }

    @Override
    public void schedule(Runnable task, long nanos) {
      var unused = thread.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }
  }
}
