package io.tidemark.server.service.concurrency;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Deletes a waiter's key, retrying until the command has a definite result. A key left behind
 * during a brief loss of the leader would block all later waiters for as long as its lease is
 * renewed. The command may be applied late or more than once, so it must compare the key's mod
 * revision.
 *
 * @param proposer proposes a command; its future never completes exceptionally
 * @param retryExecutor runs retries after a delay
 * @param command builds the command for each attempt
 */
record WaiterKeyCleanup(
    Function<Command, CompletableFuture<ProposalResult>> proposer,
    Executor retryExecutor,
    Supplier<Command> command)
    implements ProposalResult.Visitor<WaiterKeyCleanup.RetryDecision>,
        CommandResult.Visitor<WaiterKeyCleanup.RetryDecision> {

  enum RetryDecision {
    STOP,
    RETRY_NOW,
    RETRY_LATER
  }

  /** Proposes the command. The future completes after the first attempt, whatever its result. */
  CompletableFuture<Void> start() {
    return proposer.apply(command.get()).thenAccept(result -> proceed(result.accept(this)));
  }

  private void proceed(RetryDecision decision) {
    switch (decision) {
      case STOP -> {}
      case RETRY_NOW -> retry();
      case RETRY_LATER -> retryExecutor.execute(this::retry);
    }
  }

  private void retry() {
    var unused = start();
  }

  @Override
  public RetryDecision applied(ProposalResult.Applied applied) {
    return applied.commandResult().accept(this);
  }

  @Override
  public RetryDecision notStarted(ProposalResult.NotStarted notStarted) {
    return retryUnlessStopped(notStarted.error());
  }

  @Override
  public RetryDecision unknown(ProposalResult.Unknown unknown) {
    return retryUnlessStopped(unknown.error());
  }

  /** A stopping member abandons the cleanup; the key is deleted when its lease expires. */
  private RetryDecision retryUnlessStopped(EtcdError error) {
    return error == EtcdError.STOPPED ? RetryDecision.STOP : RetryDecision.RETRY_LATER;
  }

  @Override
  public RetryDecision success(CommandResult.Success success) {
    return RetryDecision.STOP;
  }

  /**
   * Retries if the auth revision changed while the command was in flight, or if the commands
   * batched into its Raft entry together exceeded the limit of {@code ApplyBudget}.
   */
  @Override
  public RetryDecision rejected(CommandResult.Rejected rejected) {
    EtcdError error = rejected.error();
    return error == EtcdError.AUTH_OLD_REVISION || error == EtcdError.TOO_MANY_REQUESTS
        ? RetryDecision.RETRY_NOW
        : RetryDecision.STOP;
  }
}
