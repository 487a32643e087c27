package io.tidemark.member.lease;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.NotLeaderException;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.lease.LeaseChanges;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Owns a member's lease components: the {@link Lessor} that runs while it is the leader, and the
 * batchers that send its requests to the leader's lessor. Thread-safe; no method blocks.
 */
public final class LeaseManager implements AutoCloseable {
  /** Timeout of a renewal RPC, which needs a quorum. The caller retries after a timeout. */
  private static final long RENEW_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final ReplicatedLog log;
  private final MemberRpc rpc;
  private final LeaseState state;
  private final LeaseRequestBatcher timesToLive;
  private final LeaseMetrics metrics;
  private final Lessor lessor;
  private final LeaseRequestBatcher keepAlives;

  /**
   * What the leases need from the rest of the member.
   *
   * @param requestTick asks for a call of {@link #tickRequests}
   */
  public record Dependencies(
      ReplicatedLog log,
      AppliedIndexTracker appliedIndex,
      MemberRpc rpc,
      MemberExecutors executors,
      Runnable requestTick,
      MetricRegistry registry) {}

  /**
   * Creates the components.
   *
   * @param incarnationId identifies this run of the member in the lessor's entries
   */
  public LeaseManager(
      RaftMemberConfig config,
      LongSupplier nanoClock,
      BatchId incarnationId,
      LeaseState state,
      Dependencies dependencies) {
    this.log = dependencies.log();
    this.rpc = dependencies.rpc();
    this.state = state;

    MemberExecutors executors = dependencies.executors();
    this.metrics = new LeaseMetrics(dependencies.registry());
    OnDemandTimer timer =
        new OnDemandTimer(executors.lease, Duration.ofMillis(Lessor.TICK_MILLIS), this::tickLessor);
    this.lessor =
        new Lessor(
            new LocalLog(dependencies.log(), dependencies.appliedIndex()),
            state,
            nanoClock,
            config.electionTimeout(),
            incarnationId,
            new LeaseThread(executors.lease, timer),
            metrics);
    Function<Boolean, LeaseRequestBatcher> batcher =
        readOnly ->
            new LeaseRequestBatcher(
                request -> sendToLeader(request.setReadOnly(readOnly).build()),
                () -> log.leadership().leader() != null,
                config.requestTimeout(),
                config.memory().heap(),
                dependencies.requestTick(),
                executors.completion);
    this.keepAlives = batcher.apply(false);
    this.timesToLive = batcher.apply(true);
  }

  public Lessor lessor() {
    return lessor;
  }

  public LeaseRequestBatcher keepAlives() {
    return keepAlives;
  }

  /**
   * Returns whether keep-alives have a leader to go to, as they may even if the member has none.
   */
  public boolean hasLeader() {
    return log.leadership().newestLeader() != null;
  }

  /** Returns the batcher that asks for the remaining time of leases without renewing them. */
  public LeaseRequestBatcher timesToLive() {
    return timesToLive;
  }

  /** Called on the apply thread. */
  public void onApplied(AppliedEntry entry, long index) {
    if (entry.leases() != LeaseChanges.NONE) {
      metrics.record(entry.leases(), state.leases());
      lessor.onApplied(entry.leases(), index);
    }
  }

  public void onLeaderEvent() {
    lessor.wakeUp();
    keepAlives.onLeaderEvent();
    timesToLive.onLeaderEvent();
  }

  /** Times out and retries requests. */
  public void tickRequests() {
    keepAlives.tick();
    timesToLive.tick();
  }

  @Override
  public void close() {
    keepAlives.close();
    timesToLive.close();
  }

  private void tickLessor() {
    lessor.tick();
  }

  private CompletableFuture<LeaseRenewResponse> sendToLeader(LeaseRenewRequest request) {
    String leader = log.leadership().newestLeader();
    if (leader == null) {
      return CompletableFuture.failedFuture(new NotLeaderException());
    }
    return leader.equals(log.peerId())
        ? lessor.renew(request)
        : rpc.renewLeases(leader, request, RENEW_TIMEOUT_NANOS);
  }

  private record LocalLog(ReplicatedLog log, AppliedIndexTracker applied) implements LeaderLog {
    @Override
    public long term() {
      return log.leadership().term();
    }

    @Override
    public long appliedIndex() {
      return applied.get();
    }

    @Override
    public CompletableFuture<Long> readIndex() {
      return log.readIndexAsLeader();
    }

    @Override
    public long readyLeaderTerm() {
      return log.leadership().readyLeaderTerm();
    }

    @Override
    public CompletableFuture<SubmitResult> submit(ByteString entry) {
      return log.proposeAsLeader(entry);
    }
  }

  private record LeaseThread(ScheduledExecutorService thread, OnDemandTimer timer)
      implements LeaseExecutor {
    @Override
    public void requestTick() {
      timer.arm();
    }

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
