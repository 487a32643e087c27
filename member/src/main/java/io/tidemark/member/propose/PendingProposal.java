package io.tidemark.member.propose;

import com.google.protobuf.ByteString;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.FairQueue;
import io.tidemark.common.flow.Flow;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.Command;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A proposed command that awaits its result. All fields except the future are guarded by the
 * proposer's lock.
 */
final class PendingProposal {
  final CompletableFuture<ProposalResult> future = new CompletableFuture<>();
  final long startNanos = System.nanoTime();
  long deadlineNanos;
  final int size;
  final ApplyWork work;
  final Flow flow;

  /** Closed when the caller has stopped waiting. */
  final CallScope scope;

  private Supplier<@Nullable Command> command;

  /** The apply time for which the flow was charged when the command was queued. */
  long chargedNanos;

  /** The executor on which the future completes if the command is applied. */
  final Executor callbackExecutor;

  /** The encoded command; empty in a backlog, and once it is part of a Raft entry. */
  ByteString encoded = ByteString.EMPTY;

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
      Command command,
      int size,
      ApplyWork work,
      Flow flow,
      Executor callbackExecutor,
      CallScope scope) {
    this.command = scope.hold(command);
    this.size = size;
    this.work = work;
    this.flow = flow;
    this.callbackExecutor = callbackExecutor;
    this.scope = scope;
  }

  /** Sets {@link #encoded} and {@link #bypassesThrottle}, before the proposal is queued. */
  void onAccepted(ByteString encodedCommand, boolean bypassing) {
    encoded = encodedCommand;
    bypassesThrottle = bypassing;
  }

  /** Sets {@link #encoded}. Returns false instead if the caller has stopped waiting. */
  boolean encode() {
    if (!encoded.isEmpty()) {
      return !scope.isClosed();
    }
    Command held = command.get();
    if (held == null) {
      return false;
    }
    command = scope.hold(held); // It may have to be proposed again.
    encoded = held.encode();
    return true;
  }

  /** Marks the proposal as done, and takes its command out of the scope. */
  void finish() {
    done = true;
    var unused = command.get();
  }
}
