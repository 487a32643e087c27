package io.tidemark.member.propose;

import io.tidemark.raftcore.node.ReplicatedLog;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Sends entries to the leader. No method blocks. */
public interface ProposalTransport {
  /**
   * Returns the peer ID of the current leader, which may be this member, or null if there is none.
   */
  @Nullable String leader();

  /** Makes one attempt to append an entry. The future never completes exceptionally. */
  CompletableFuture<Attempt.Result> send(Attempt attempt);

  /** Returns the transport that proposes to a replicated log. */
  static ProposalTransport of(ReplicatedLog log) {
    return new ProposalTransport() {
      @Override
      public @Nullable String leader() {
        return log.leadership().leader();
      }

      @Override
      public CompletableFuture<Attempt.Result> send(Attempt attempt) {
        return log.propose(attempt.leader(), attempt.entry().get(), attempt.timeoutNanos())
            .thenApply(Attempt.Submitted::new);
      }
    };
  }
}
