package io.tidemark.member.propose;

import com.google.protobuf.ByteString;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.FairQueue;
import io.tidemark.common.flow.Flow;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.Command;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A proposed command that awaits its result. It belongs to the {@link Proposer} until an action
 * hands it back.
 */
final class PendingProposal {
  final CompletableFuture<ProposalResult> future = new CompletableFuture<>();
  final KindCase kind;
  long startNanos;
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

  /** Null while the caller waits. */
  @Nullable ProposalResult result;

  /** Whether the {@link WriteThrottle} was delaying commands of this kind when it arrived. */
  boolean throttled;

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
    this.kind = command.kind();
    this.size = size;
    this.work = work;
    this.flow = flow;
    this.callbackExecutor = callbackExecutor;
    this.scope = scope;
  }

  /** Creates a proposal, and encodes its command on the caller's thread. */
  static PendingProposal of(
      Command command, Flow flow, Executor callbackExecutor, CallScope scope) {
    ByteString encoded = command.encode();
    PendingProposal proposal =
        new PendingProposal(
            command, encoded.size(), ApplyWork.of(command), flow, callbackExecutor, scope);
    proposal.encoded = encoded;
    return proposal;
  }

  /**
   * Prepares the proposal for the queue.
   *
   * @param inBacklog whether to encode the command again later, so that it takes no second copy
   */
  void onAccepted(boolean throttleActive, boolean inBacklog) {
    boolean writesKeys =
        kind == KindCase.PUT || kind == KindCase.DELETE_RANGE || kind == KindCase.TXN;
    throttled = throttleActive && writesKeys;
    bypassesThrottle = throttleActive && !writesKeys;
    if (inBacklog) {
      encoded = ByteString.EMPTY;
    }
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

  /** Records the result, and takes the command out of the scope. */
  void finish(ProposalResult outcome) {
    result = outcome;
    batch = null; // so that a caller that is slow to respond does not retain the entry
    var _ = command.get();
  }

  /** Completes the future, which runs the caller's callbacks. */
  void deliverResult() {
    future.complete(Objects.requireNonNull(result));
  }
}
