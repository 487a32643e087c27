package io.tidemark.member.propose;

import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.ProposalDeduplicator;

/**
 * Decides when the proposer may form the next batch.
 *
 * <p>Normally two batches may be in flight, and more if the queue is deep. While the {@link
 * CongestionDetector} reports congestion, only one may be, and the next batch lingers briefly to
 * collect new commands from the clients that just received responses.
 *
 * <p>All members share one log and apply it in FIFO order, so a backlog must wait in the fair
 * queues instead. What is in flight is therefore limited to a window: what the cluster applies
 * within its base latency plus a short queueing delay, like the bandwidth-delay product in TCP BBR.
 * The window limits both the bytes and the estimated apply time. Since every member keeps to its
 * window, no queue builds up in the log, and a quiet client is protected on whichever member it
 * uses.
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

  /**
   * The window never makes a batch smaller, or an entry's fixed cost would take most of the
   * throughput.
   */
  private static final int MIN_BATCH_BYTES = 512 << 10;

  private static final long BASE_LATENCY_LIFETIME_NANOS = 10_000_000_000L;

  /** Lets the window grow while the latency stays at its base. */
  private static final double WINDOW_GAIN = 1.25;

  /** The time by which a backlog may delay the command of another client. */
  private static final double TARGET_QUEUEING_NANOS = 10e6;

  /** The apply time that a batch may always have. Two such batches fit into the window. */
  static final long BATCH_APPLY_NANOS = (long) TARGET_QUEUEING_NANOS / 2;

  /**
   * The number of batches into which the window is divided, so that replication, fsync and apply
   * overlap.
   */
  private static final int BATCHES_PER_WINDOW = 4;

  /** The approximate number of entries over which the window is averaged. */
  private static final int WINDOW_SMOOTHING = 4;

  private final RaftLimits limits;
  private final ProposalQueue queue;
  private final InFlightBatches inFlight;
  private final WriteThrottle throttle;
  private final CongestionDetector congestion = new CongestionDetector();
  private double windowBytes;

  /** The latency of an entry that waits behind no others. */
  private long baseLatencyNanos;

  private long baseMeasuredNanos;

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
    long latencyNanos = Math.max(1, endNanos - batch.sentNanos);
    congestion.recordLatency(latencyNanos);
    updateWindow(batch, latencyNanos, endNanos);
    // After a batch of one command, do not wait for more: there is probably only one client, which
    // would just be delayed.
    long lingerNanos = batch.proposals.size() > 1 ? congestion.lingerNanos() : 0;
    lingerUntilNanos = endNanos + lingerNanos;
  }

  private void updateWindow(ProposalBatch batch, long latencyNanos, long nowNanos) {
    long smallestBatch =
        batch.proposals.size() == 1 ? Math.max(MIN_BATCH_BYTES, batch.bytes) : MIN_BATCH_BYTES;
    if (batch.bytesInFlight <= 2 * smallestBatch) {
      // With little in flight, a higher latency is not caused by a backlog but, for example, by a
      // slower disk.
      baseLatencyNanos = latencyNanos;
      baseMeasuredNanos = nowNanos;
    } else if (nowNanos - baseMeasuredNanos > BASE_LATENCY_LIFETIME_NANOS) {
      // Drain the backlog to measure the base latency again, as BBR's ProbeRTT does.
      windowBytes = 0;
      baseMeasuredNanos = nowNanos - BASE_LATENCY_LIFETIME_NANOS;
      return;
    }
    baseLatencyNanos = Math.min(baseLatencyNanos, latencyNanos);
    double bytesPerNano = (double) batch.bytesInFlight / latencyNanos; // Little's law
    double target = bytesPerNano * (WINDOW_GAIN * baseLatencyNanos + TARGET_QUEUEING_NANOS);
    windowBytes +=
        (Math.min(target, (double) limits.inFlightBytes()) - windowBytes) / WINDOW_SMOOTHING;
  }

  private long windowApplyNanos() {
    return (long) (WINDOW_GAIN * congestion.minLatencyNanos() + TARGET_QUEUEING_NANOS);
  }

  /** Returns the maximum estimated apply time of the next batch, unless it has only one command. */
  long maxBatchApplyNanos() {
    return Math.max(BATCH_APPLY_NANOS, windowApplyNanos() / BATCHES_PER_WINDOW);
  }

  /** Returns the maximum size of the next batch, unless it has only one command. */
  long maxBatchBytes() {
    return Math.min(
        limits.batchBytes(), Math.max(MIN_BATCH_BYTES, (long) windowBytes / BATCHES_PER_WINDOW));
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
    if (inFlight.bytes() + head.size > limits.inFlightBytes()
        || inFlight.applyNanos() >= windowApplyNanos()) {
      return false;
    }
    int active = inFlight.count();
    if (deepQueue) {
      return active < 2 || (active < limits.maxBatchesInFlight() && inFlight.bytes() < windowBytes);
    }
    return active < 2 && !congestion.shouldWaitForInFlight(System.nanoTime() - oldest.sentNanos);
  }
}
