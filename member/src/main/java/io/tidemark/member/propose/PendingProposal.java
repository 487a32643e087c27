package io.tidemark.member.propose;

import com.google.protobuf.ByteString;
import io.tidemark.common.flow.FairQueue;
import io.tidemark.common.flow.Flow;
import io.tidemark.statemachine.command.ApplyWork;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A proposed command that awaits its result. All fields except the future are guarded by the
 * proposer's lock.
 */
final class PendingProposal {
  final CompletableFuture<ProposalResult> future = new CompletableFuture<>();
  final long deadlineNanos;
  final int size;
  final ApplyWork work;
  final Flow flow;

  /** Tells whether the caller has stopped waiting. */
  final BooleanSupplier cancelled;

  /** The apply time for which the flow was charged when the command was queued. */
  long chargedNanos;

  /** The executor on which the future completes if the command is applied. */
  final Executor callbackExecutor;

  /** The encoded command; cleared once it has been handed over for encoding into a Raft entry. */
  ByteString encoded;

  /** The position in the fair queue, or null if the command is queued ahead of it. */
  FairQueue.@Nullable Entry<PendingProposal> position;

  @Nullable ProposalBatch batch;
  boolean done;

  /** Whether the command was queued ahead of the writes that the {@link WriteThrottle} delays. */
  boolean bypassesThrottle;

  /**
   * The maximum number of commands in a batch with this one. Lowered each time the command is
   * requeued because its entry exceeded the {@code ApplyBudget}.
   */
  int maxBatchCommands = Integer.MAX_VALUE;

  PendingProposal(
      ByteString encoded,
      ApplyWork work,
      Flow flow,
      long deadlineNanos,
      Executor callbackExecutor,
      BooleanSupplier cancelled) {
    this.work = work;
    this.flow = flow;
    this.cancelled = cancelled;
    this.callbackExecutor = callbackExecutor;
    this.encoded = encoded;
    this.size = encoded.size();
    this.deadlineNanos = deadlineNanos;
  }
}
