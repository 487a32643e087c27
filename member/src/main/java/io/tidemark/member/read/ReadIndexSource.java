package io.tidemark.member.read;

import io.tidemark.raftcore.readindex.ReadIndexCoordinator;
import java.util.concurrent.CompletableFuture;

/**
 * Obtains a read index from the leader: from the local {@link ReadIndexCoordinator}, or by peer
 * RPC.
 */
@FunctionalInterface
public interface ReadIndexSource {
  /**
   * Sends one ReadIndex request. The future fails if no leader can serve it now; the caller then
   * retries.
   */
  CompletableFuture<Long> readIndex();
}
