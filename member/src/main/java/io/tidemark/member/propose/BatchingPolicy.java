package io.tidemark.member.propose;

import io.tidemark.statemachine.ProposalDeduplicator;
import java.util.function.BooleanSupplier;

/**
 * Decides when the proposer forms the next batch.
 *
 * <p>A member that has no entry in flight sends a write at once. Otherwise it gathers writes until
 * its previous entry is as old as the {@link Linger}, or as that entry will take to apply, and for
 * as long as committed entries wait to be applied. A batch that is full gains nothing by waiting,
 * so it has the shortest linger.
 *
 * <p>No write therefore waits for the round trip of another entry, unless the limits on what is in
 * flight have been reached. The waits for the state machine keep a backlog in the fair queue: once
 * it is in the log, a quiet client's write can no longer overtake it.
 *
 * <p>Compare {@code linger.ms} of Kafka's producer.
 *
 * @param hasApplyBacklog whether committed entries wait to be applied on this member
 */
record BatchingPolicy(
    ProposerConfig config,
    ProposalQueue queue,
    InFlightBatches inFlight,
    WriteThrottle throttle,
    Linger linger,
    BooleanSupplier hasApplyBacklog) {
  /**
   * The wait time that means: no batch may be formed until a batch in flight finishes or is sent
   * again, or a command arrives.
   */
  static final long BLOCKED = Long.MAX_VALUE;

  /** The maximum estimated apply time of a batch with more than one command. */
  static final long BATCH_APPLY_NANOS = 5_000_000;

  /**
   * Returns the nanoseconds until the next batch may be formed: 0 for immediately, or {@link
   * #BLOCKED}.
   *
   * @param sequence the sequence number of that batch
   */
  long nanosUntilNextBatch(long sequence, long nowNanos) {
    PendingProposal head = queue.peek();
    if (head == null) {
      return BLOCKED;
    }
    long throttledNanos = head.bypassesThrottle ? 0 : throttle.nanosUntilNextBatch(nowNanos);
    ProposalBatch oldest = inFlight.oldest();
    if (throttledNanos > 0 || oldest == null) {
      return throttledNanos;
    }
    // The state machine must still recognize a retry of the oldest batch.
    if (sequence - oldest.id.sequence() >= ProposalDeduplicator.WINDOW_SIZE
        || inFlight.bytes() + head.size > config.inFlightBytes()) {
      return BLOCKED;
    }
    if (hasApplyBacklog.getAsBoolean()) {
      return Linger.MIN_NANOS;
    }
    ProposalBatch previous = inFlight.get(sequence - 1);
    if (previous == null || !config.isBatching()) {
      return 0;
    }
    if (previous.isWaitingForLeader()) {
      return BLOCKED;
    }
    boolean full = previous.leftCommandsQueued || queue.bytes() >= config.batchBytes();
    long lingerNanos = Math.max(full ? Linger.MIN_NANOS : linger.nanos(), previous.applyNanos);
    return Math.max(0, previous.sentNanos + lingerNanos - nowNanos);
  }
}
