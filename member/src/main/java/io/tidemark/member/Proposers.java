package io.tidemark.member;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.Flow;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.propose.ApplyState;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.ProposalTransport;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.propose.ProposerConfig;
import io.tidemark.member.propose.ProposerDriver;
import io.tidemark.member.propose.WriteMetrics;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The two proposers of a member. Membership changes have one of their own, because each is alone in
 * its entry, and no write should wait while the leader makes it wait. Thread-safe.
 */
final class Proposers implements Proposals {
  final ProposerDriver writes;
  private final ProposerDriver memberChanges;

  /**
   * Creates the proposers.
   *
   * @param dependencies those for writes
   */
  Proposers(
      MemberContext context,
      BatchId incarnationId,
      ProposalTransport writeTransport,
      ProposalTransport changeTransport,
      ProposerDriver.Dependencies dependencies) {
    RaftLimits limits = context.config().limits();
    Duration timeout = context.config().requestTimeout();
    LocalReplica replica = context.replica();
    Supplier<FeatureLevel> level = () -> replica.clusterVersion().level();
    this.writes =
        new ProposerDriver(
            new ProposerConfig(
                incarnationId,
                limits.batchBytes(),
                limits.inFlightBytes(),
                RaftLimits.MAX_ENTRY_BYTES,
                timeout),
            new ApplyState(
                level,
                () -> context.log().entries().commitIndex() - context.appliedIndex().get() > 1,
                () -> replica.store().compactionPressure()),
            writeTransport,
            dependencies);
    this.memberChanges =
        new ProposerDriver(
            new ProposerConfig(
                incarnationId, 0, limits.inFlightBytes(), RaftLimits.MAX_ENTRY_BYTES, timeout),
            new ApplyState(level, () -> false, () -> 0),
            changeTransport,
            new ProposerDriver.Dependencies(
                dependencies.sender(),
                dependencies.completionExecutor(),
                dependencies.requestTick(),
                new WriteMetrics(new MetricRegistry()), // a change would distort those of writes
                dependencies.errorHandler()));
  }

  @Override
  public CompletableFuture<ProposalResult> propose(Command command) {
    return proposerOf(command).propose(command);
  }

  @Override
  public CompletableFuture<ProposalResult> propose(
      Command command, Flow flow, Executor callbackExecutor, CallScope scope) {
    return proposerOf(command).propose(command, flow, callbackExecutor, scope);
  }

  private ProposerDriver proposerOf(Command command) {
    return MemberChanges.isChange(command) ? memberChanges : writes;
  }

  void forEach(Consumer<ProposerDriver> action) {
    action.accept(writes);
    action.accept(memberChanges);
  }
}
