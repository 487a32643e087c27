package io.tidemark.raftcore.compactor;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Proposes the compactions of a schedule, one at a time, while its member leads. */
public final class AutoCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(AutoCompactor.class);

  private static final ProposalResult STOPPED = new ProposalResult.NotStarted(EtcdError.STOPPED);

  private final String member;
  private final CompactionSchedule schedule;
  private final Dependencies dependencies;
  private boolean proposalInFlight;

  /**
   * What a compactor needs of its member. Calls don't block.
   *
   * @param nanoClock a clock that never goes back
   * @param revision the newest revision
   * @param isLeader whether this member leads
   * @param propose puts an encoded command into the log
   * @param executor the thread that owns the compactor
   */
  public record Dependencies(
      LongSupplier nanoClock,
      LongSupplier revision,
      BooleanSupplier isLeader,
      Function<ByteString, CompletableFuture<ProposalResult>> propose,
      Executor executor) {}

  public AutoCompactor(String member, CompactionSchedule schedule, Dependencies dependencies) {
    this.member = member;
    this.schedule = schedule;
    this.dependencies = dependencies;
  }

  /** Called once in the schedule's pause. */
  public void tick() {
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
            .apply(new Command.AutoCompact(request).encode())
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

  /** Somebody else may have been quicker. */
  private static boolean isCompacted(ProposalResult result) {
    if (!(result instanceof ProposalResult.Applied applied)) {
      return false;
    }
    return applied.commandResult() instanceof CommandResult.Success
        || applied.commandResult().equals(new CommandResult.Rejected(EtcdError.COMPACTED));
  }
}
