package io.tidemark.server.service.concurrency;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Gives up a place in a queue, and doesn't rest until the log has decided about that: a key that
 * stayed there because nobody led for a moment would stop all behind it for as long as its lease is
 * renewed. The command may come to the log late, and more than once, so it has to name the revision
 * at which the key was written.
 *
 * @param proposer proposes a command, and never fails
 * @param retryExecutor where it is proposed again, after a while
 * @param command made anew each time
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

  /** Completes with the log's first answer, whatever that is. */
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

  /** A member that stops lets the place be: its lease ends without it. */
  private RetryDecision retryUnlessStopped(EtcdError error) {
    return error == EtcdError.STOPPED ? RetryDecision.STOP : RetryDecision.RETRY_LATER;
  }

  @Override
  public RetryDecision success(CommandResult.Success success) {
    return RetryDecision.STOP;
  }

  /** Users and roles may have changed on the way, and the entry may have been too full. */
  @Override
  public RetryDecision rejected(CommandResult.Rejected rejected) {
    EtcdError error = rejected.error();
    return error == EtcdError.AUTH_OLD_REVISION || error == EtcdError.TOO_MANY_REQUESTS
        ? RetryDecision.RETRY_NOW
        : RetryDecision.STOP;
  }
}
