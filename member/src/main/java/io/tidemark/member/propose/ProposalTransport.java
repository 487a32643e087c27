package io.tidemark.member.propose;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Sends proposals to the leader. No method blocks. */
public interface ProposalTransport {
  /**
   * Returns the peer ID of the current leader, which may be this member, or null if there is none.
   */
  @Nullable String leader();

  /**
   * Makes one attempt to append an entry to the log of {@code leader}.
   *
   * @param timeoutNanos how long to wait for the response
   * @return a future that never completes exceptionally
   */
  CompletableFuture<SubmitResult> send(String leader, ByteString entry, long timeoutNanos);

  /** Returns whether committed entries wait on this member behind the one that it is applying. */
  boolean hasApplyBacklog();

  /** Returns the transport that proposes to a replicated log. */
  static ProposalTransport of(ReplicatedLog log, AppliedIndexTracker appliedIndex) {
    return new ProposalTransport() {
      @Override
      public @Nullable String leader() {
        return log.leadership().leader();
      }

      @Override
      public CompletableFuture<SubmitResult> send(
          String leader, ByteString entry, long timeoutNanos) {
        return log.propose(leader, entry, timeoutNanos);
      }

      @Override
      public boolean hasApplyBacklog() {
        return log.entries().commitIndex() - appliedIndex.get() > 1;
      }
    };
  }
}
