package io.tidemark.member.lease;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.peer.SubmitResult;
import java.util.concurrent.CompletableFuture;

/** The {@link Lessor}'s access to the local Raft log. No method blocks. */
interface LeaderLog {
  /** Returns the current term, whichever member leads it. */
  long term();

  /** Returns the index of the last entry whose leases are in the table. */
  long appliedIndex();

  /** Returns the commit index once a quorum has confirmed the leader, or fails. */
  CompletableFuture<Long> readIndex();

  /**
   * Returns the current term if this member is the leader and has applied all entries of earlier
   * terms, otherwise -1.
   */
  long readyLeaderTerm();

  /**
   * Appends an entry to the local log, without retrying. The future completes when the entry has
   * been applied locally or the attempt has failed; it never completes exceptionally.
   */
  CompletableFuture<SubmitResult> submit(ByteString entry);
}
