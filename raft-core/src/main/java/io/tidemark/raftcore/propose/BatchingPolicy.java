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
  static final long LATER = Long.MAX_VALUE;

  /** With at least so much waiting, more than two entries may be in flight, and none waits. */
  private static final int DEEP_BYTES = 128 << 10;

  private static final int DEEP_COMMANDS = 64;

  private final RaftLimits limits;
  private final ProposalQueue backlog;
  private final InFlightBatches inFlight;
  private final CongestionDetector congestion = new CongestionDetector();
  private long gatheringUntilNanos = System.nanoTime();

  BatchingPolicy(RaftLimits limits, ProposalQueue backlog, InFlightBatches inFlight) {
    this.limits = limits;
    this.backlog = backlog;
    this.inFlight = inFlight;
  }

  /** That entry was applied at {@code endedNanos}. */
  void applied(ProposalBatch batch, long endedNanos) {
    congestion.applied(endedNanos - batch.sentNanos);
    // Who is alone on a slow machine would only lose time.
    long gathering = batch.commands.size() > 1 ? congestion.pauseNanos() : 0;
    gatheringUntilNanos = endedNanos + gathering;
  }

  /**
   * Nanoseconds until the next entry may be formed; 0 for now, or {@link #LATER}.
   *
   * @param sequence of that entry
   */
  long untilNext(long sequence) {
    PendingProposal head = backlog.head();
    if (head == null) {
      return LATER;
    }
    boolean deep = backlog.bytes() >= DEEP_BYTES || backlog.size() >= DEEP_COMMANDS;
    ProposalBatch oldest = inFlight.oldest();
    if (oldest == null) {
      return deep ? 0 : Math.max(0, gatheringUntilNanos - System.nanoTime());
    }
    return mayJoin(oldest, head, sequence, deep) ? 0 : LATER;
  }

  private boolean mayJoin(ProposalBatch oldest, PendingProposal head, long sequence, boolean deep) {
    if (sequence - oldest.sequence >= ProposalDeduplicator.WINDOW_SIZE) {
      return false; // the oldest may have to be sent again, and be told apart
    }
    if (inFlight.bytes() + head.size > limits.inFlightBytes()) {
      return false;
    }
    int active = inFlight.count();
    if (deep) {
      return active < Math.max(2, limits.maxBatchesInFlight());
    }
    return active < 2 && !congestion.holdsBack(System.nanoTime() - oldest.sentNanos);
  }
}
