package io.tidemark.raftcore.propose;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** One command on its way. All fields but the future are guarded by the proposer's lock. */
final class PendingProposal {
  final CompletableFuture<ProposalResult> future = new CompletableFuture<>();
  final long deadlineNanos;
  final int size;

  /** Where the future completes when the command was applied. */
  final Executor callbackExecutor;

  /** Dropped once the command stands in an entry. */
  ByteString encoded;

  @Nullable ProposalBatch batch;
  boolean done;

  /** The most commands that an entry with this one may carry; lowered each time it is requeued. */
  int maxBatchCommands = Integer.MAX_VALUE;

  PendingProposal(ByteString encoded, long deadlineNanos, Executor callbackExecutor) {
    this.callbackExecutor = callbackExecutor;
    this.encoded = encoded;
    this.size = encoded.size();
    this.deadlineNanos = deadlineNanos;
  }
}
