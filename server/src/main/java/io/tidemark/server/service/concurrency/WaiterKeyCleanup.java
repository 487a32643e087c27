package io.tidemark.server.service.concurrency;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.statemachine.command.Command;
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
    Supplier<Command> command) {

  /** Proposes the command. The future completes after the first attempt, whatever its result. */
  CompletableFuture<Void> start() {
    return proposer.apply(command.get()).thenAccept(this::retryIfNeeded);
  }

  private void retryIfNeeded(ProposalResult result) {
    EtcdError error = result.failure().orElse(null);
    if (result instanceof ProposalResult.Applied) {
      // The auth revision changed while the command was in flight, or the commands batched into its
      // Raft entry together exceeded the limit of ApplyBudget.
      if (error == EtcdError.AUTH_OLD_REVISION || error == EtcdError.TOO_MANY_REQUESTS) {
        retry();
      }
    } else if (error != EtcdError.STOPPED) {
      // A stopping member abandons the cleanup; the key is deleted when its lease expires.
      retryExecutor.execute(this::retry);
    }
  }

  private void retry() {
    var unused = start();
  }
}
