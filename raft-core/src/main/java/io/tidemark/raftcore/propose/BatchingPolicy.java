package io.tidemark.raftcore.propose;

import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.ProposalDeduplicator;

/**
 * Decides when the proposer may form the next batch.
 *
 * <p>Normally two batches may be in flight, and more if the queue is deep. While the {@link
 * CongestionDetector} reports congestion, only one may be, and the next batch lingers briefly to
 * collect new commands from the clients that just received responses.
 *
 * <p>Guarded by the proposer's lock.
 */
final class BatchingPolicy {
  /**
   * The wait time that means: no batch may be formed until a batch in flight finishes or a command
   * arrives.
   */
  static final long BLOCKED = Long.MAX_VALUE;

  /**
   * With this many bytes queued, more than two batches may be in flight, and none waits to collect
   * more commands.
   */
  private static final int DEEP_QUEUE_BYTES = 128 << 10;

  private static final int DEEP_QUEUE_COMMANDS = 64;

  private final RaftLimits limits;
  private final ProposalQueue queue;
  private final InFlightBatches inFlight;
  private final WriteThrottle throttle;
  private final CongestionDetector congestion = new CongestionDetector();
  private long lingerUntilNanos = System.nanoTime();

  BatchingPolicy(
      RaftLimits limits, ProposalQueue queue, InFlightBatches inFlight, WriteThrottle throttle) {
    this.throttle = throttle;
    this.limits = limits;
    this.queue = queue;
    this.inFlight = inFlight;
  }

  /** Records that a batch finished applying at {@code endNanos}. */
  void onApplied(ProposalBatch batch, long endNanos) {
    congestion.recordLatency(endNanos - batch.sentNanos);
    // After a batch of one command, do not wait for more: there is probably only one client, which
    // would just be delayed.
    long lingerNanos = batch.proposals.size() > 1 ? congestion.lingerNanos() : 0;
    lingerUntilNanos = endNanos + lingerNanos;
  }

  /**
   * Returns the nanoseconds until the next batch may be formed: 0 for immediately, or {@link
   * #BLOCKED}.
   *
   * @param sequence the sequence number of that batch
   */
  long nanosUntilNextBatch(long sequence) {
    PendingProposal head = queue.peek();
    if (head == null) {
      return BLOCKED;
    }
    long throttledNanos = head.bypassesThrottle ? 0 : throttle.nanosUntilNextBatch();
    if (throttledNanos > 0) {
      return throttledNanos;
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
      // Otherwise the state machine, which remembers only recent sequence numbers, could not
      // deduplicate a retry of the oldest batch.
      return false;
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
