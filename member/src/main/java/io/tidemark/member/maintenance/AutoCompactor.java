package io.tidemark.member.maintenance;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes compactions according to a {@link CompactionSchedule} while this member is the leader,
 * with at most one proposal in flight. Corresponds to etcd's {@code v3compactor}. Confined to the
 * executor in {@link Dependencies}.
 */
final class AutoCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(AutoCompactor.class);

  private static final ProposalResult STOPPED = new ProposalResult.NotStarted(EtcdError.STOPPED);

  private final String member;
  private final CompactionSchedule schedule;
  private final Dependencies dependencies;
  private boolean proposalInFlight;

  /**
   * What the compactor needs from the local member. None of the callbacks blocks.
   *
   * @param nanoClock a monotonic clock in nanoseconds
   * @param revision supplies the current revision
   * @param isLeader supplies whether this member is the leader
   * @param propose proposes a command
   * @param executor the single thread that runs the compactor
   */
  record Dependencies(
      LongSupplier nanoClock,
      LongSupplier revision,
      BooleanSupplier isLeader,
      Function<Command, CompletableFuture<ProposalResult>> propose,
      Executor executor) {}

  AutoCompactor(String member, CompactionSchedule schedule, Dependencies dependencies) {
    this.member = member;
    this.schedule = schedule;
    this.dependencies = dependencies;
  }

  /**
   * Proposes a compaction if one is due. Must be called once per {@link
   * CompactionSchedule#pollInterval}.
   */
  void tick() {
    long revision = dependencies.revision.getAsLong();
    boolean mayCompact = dependencies.isLeader.getAsBoolean() && !proposalInFlight;
    schedule
        .poll(dependencies.nanoClock.getAsLong(), revision, mayCompact)
        .ifPresent(this::compact);
  }

  private void compact(long revision) {
    proposalInFlight = true;
    LOG.atInfo()
        .addKeyValue("name", member)
        .addKeyValue("revision", revision)
        .log("starting auto {} compaction", mode());
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    Futures.logFailure(
        dependencies
            .propose
            .apply(Command.of(m -> m.setAutoCompact(request)))
            .thenAcceptAsync(result -> onResult(revision, result), dependencies.executor));
  }

  private void onResult(long revision, ProposalResult result) {
    proposalInFlight = false;
    if (isCompacted(result)) {
      schedule.onCompacted(dependencies.nanoClock.getAsLong(), revision);
      LOG.atInfo()
          .addKeyValue("name", member)
          .addKeyValue("revision", revision)
          .log("completed auto {} compaction", mode());
    } else if (!result.equals(STOPPED)) {
      LOG.atWarn()
          .addKeyValue("name", member)
          .addKeyValue("revision", revision)
          .addKeyValue("error", result)
          .log("failed auto {} compaction; retry", mode());
    }
  }

  private String mode() {
    return schedule instanceof PeriodicCompactionSchedule ? "periodic" : "revision";
  }

  /** Returns whether the revision is now compacted, by this proposal or by an earlier one. */
  private static boolean isCompacted(ProposalResult result) {
    if (!(result instanceof ProposalResult.Applied applied)) {
      return false;
    }
    return applied.commandResult() instanceof CommandResult.Success
        || applied.commandResult().equals(new CommandResult.Rejected(EtcdError.COMPACTED));
  }
}
