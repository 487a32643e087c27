package io.tidemark.raftcore.propose;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A proposed command that awaits its result. All fields except the future are guarded by the
 * proposer's lock.
 */
final class PendingProposal {
  final CompletableFuture<ProposalResult> future = new CompletableFuture<>();
  final long deadlineNanos;
  final int size;

  /** The executor on which the future completes if the command is applied. */
  final Executor callbackExecutor;

  /** The encoded command; cleared when its batch is sealed. */
  ByteString encoded;

  @Nullable ProposalBatch batch;
  boolean done;

  /** The maximum number of commands in a batch with this one; lowered each time it is requeued. */
  int maxBatchCommands = Integer.MAX_VALUE;

  PendingProposal(ByteString encoded, long deadlineNanos, Executor callbackExecutor) {
    this.callbackExecutor = callbackExecutor;
    this.encoded = encoded;
    this.size = encoded.size();
    this.deadlineNanos = deadlineNanos;
  }
}
