package io.tidemark.member.propose;

import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.Flow;
import io.tidemark.statemachine.command.Command;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Proposes commands to Raft. A follower forwards them to the leader.
 *
 * <p>Thread-safe; no method blocks. A future completes within the request timeout, which restarts
 * whenever its queue advances; never exceptionally, and by default on a member thread that must not
 * be blocked.
 */
public interface Proposals {
  /** Proposes a command of the member itself. */
  CompletableFuture<ProposalResult> propose(Command command);

  /**
   * Proposes a command in a client's flow.
   *
   * @param callbackExecutor sends the command if the proposer is idle, and completes the future if
   *     the command is applied
   * @param scope holds the command while it waits, so the caller must bound that memory. Closing it
   *     drops the command, unless it is in an entry already.
   */
  CompletableFuture<ProposalResult> propose(
      Command command, Flow flow, Executor callbackExecutor, CallScope scope);
}
