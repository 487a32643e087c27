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
  private final Dependencies ways;
  private boolean busy;

  /**
   * What a compactor needs of its member. Calls don't block.
   *
   * @param nanos a clock that never goes back
   * @param revision the newest revision
   * @param leads whether this member leads
   * @param propose puts an encoded command into the log
   * @param thread the thread that owns the compactor
   */
  public record Dependencies(
      LongSupplier nanos,
      LongSupplier revision,
      BooleanSupplier leads,
      Function<ByteString, CompletableFuture<ProposalResult>> propose,
      Executor thread) {}

  public AutoCompactor(String member, CompactionSchedule schedule, Dependencies ways) {
    this.member = member;
    this.schedule = schedule;
    this.ways = ways;
  }

  /** Called once in the schedule's pause. */
  public void tick() {
    long revision = ways.revision.getAsLong();
    boolean may = ways.leads.getAsBoolean() && !busy;
    schedule.look(ways.nanos.getAsLong(), revision, may).ifPresent(this::compact);
  }

  private void compact(long revision) {
    busy = true;
    LOG.atInfo()
        .addKeyValue("name", member)
        .addKeyValue("revision", revision)
        .log("starting auto {} compaction", mode());
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    Futures.logFailure(
        ways.propose
            .apply(new Command.AutoCompact(request).encode())
            .thenAcceptAsync(result -> ended(revision, result), ways.thread));
  }

  private void ended(long revision, ProposalResult result) {
    busy = false;
    if (isCompacted(result)) {
      schedule.done(ways.nanos.getAsLong(), revision);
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
    return applied.outcome() instanceof CommandResult.Success
        || applied.outcome().equals(new CommandResult.Rejected(EtcdError.COMPACTED));
  }
}
