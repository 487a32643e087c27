package io.tidemark.raftcore.propose;

import com.google.protobuf.ByteString;
import io.tidemark.api.flow.Flow;
import io.tidemark.statemachine.command.Command;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Proposes commands to Raft. A follower forwards them to the leader.
 *
 * <p>Thread-safe; no method blocks. A future completes within the request timeout, never
 * exceptionally, and by default on a member thread that must not be blocked.
 */
public interface Proposals {
  /** Encodes a command and proposes it. */
  default CompletableFuture<ProposalResult> propose(Command command) {
    return propose(command.encode());
  }

  /** Proposes an encoded command. */
  CompletableFuture<ProposalResult> propose(ByteString encoded);

  /**
   * Like {@link #propose(ByteString)}, but queues the command in a client's flow instead of the
   * member's own. If the command is applied, the future completes on {@code callbackExecutor}.
   */
  CompletableFuture<ProposalResult> propose(
      ByteString encoded, Flow flow, Executor callbackExecutor);
}
