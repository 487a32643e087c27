package io.tidemark.raftcore.propose;

import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.ProposalDeduplicator;

/**
 * When the next entry may be formed.
 *
 * <p>Two may be on their way, and more when many commands wait. Under {@link CongestionDetector} it
 * is one, and when that has ended, the next waits a little for the commands of callers who were
 * just answered.
 *
 * <p>Guarded by the proposer's lock.
 */
final class BatchingPolicy {
  /** Not before another entry has ended, or a command has come. */
  static final long BLOCKED = Long.MAX_VALUE;

  /** With at least so much waiting, more than two entries may be in flight, and none waits. */
  private static final int DEEP_QUEUE_BYTES = 128 << 10;

  private static final int DEEP_QUEUE_COMMANDS = 64;

  private final RaftLimits limits;
  private final ProposalQueue queue;
  private final InFlightBatches inFlight;
  private final CongestionDetector congestion = new CongestionDetector();
  private long lingerUntilNanos = System.nanoTime();

  BatchingPolicy(RaftLimits limits, ProposalQueue queue, InFlightBatches inFlight) {
    this.limits = limits;
    this.queue = queue;
    this.inFlight = inFlight;
  }

  /** That entry was applied at {@code endNanos}. */
  void onApplied(ProposalBatch batch, long endNanos) {
    congestion.recordLatency(endNanos - batch.sentNanos);
    // Who is alone on a slow machine would only lose time.
    long lingerNanos = batch.proposals.size() > 1 ? congestion.lingerNanos() : 0;
    lingerUntilNanos = endNanos + lingerNanos;
  }

  /**
   * Nanoseconds until the next entry may be formed; 0 for now, or {@link #BLOCKED}.
   *
   * @param sequence of that entry
   */
  long nanosUntilNextBatch(long sequence) {
    PendingProposal head = queue.peek();
    if (head == null) {
      return BLOCKED;
    }
    boolean deepQueue = queue.bytes() >= DEEP_QUEUE_BYTES || queue.size() >= DEEP_QUEUE_COMMANDS;
    ProposalBatch oldest = inFlight.oldest();
    if (oldest == null) {
      return deepQueue ? 0 : Math.max(0, lingerUntilNanos - System.nanoTime());
    }
    return canPipeline(oldest, head, sequence, deepQueue) ? 0 : BLOCKED;
  }

  private boolean canPipeline(
      ProposalBatch oldest, PendingProposal head, long sequence, boolean deepQueue) {
    if (sequence - oldest.sequence >= ProposalDeduplicator.WINDOW_SIZE) {
      return false; // the oldest may have to be sent again, and be told apart
    }
    if (inFlight.bytes() + head.size > limits.inFlightBytes()) {
      return false;
    }
    int active = inFlight.count();
    if (deepQueue) {
      return active < Math.max(2, limits.maxBatchesInFlight());
    }
    return active < 2 && !congestion.shouldWaitForInFlight(System.nanoTime() - oldest.sentNanos);
  }
}
