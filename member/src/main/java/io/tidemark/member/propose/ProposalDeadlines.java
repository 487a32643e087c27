package io.tidemark.member.propose;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the deadlines of proposals. The timeout of a queued proposal restarts whenever its queue
 * advances, so that only a stall fails it. Guarded by the proposer's lock. The timeout is etcd's
 * {@code ReqTimeout}.
 */
final class ProposalDeadlines {
  private final long timeoutNanos;
  private final Set<PendingProposal> proposals = new LinkedHashSet<>();
  private long lastAppliedNanos = System.nanoTime();

  /** The same without the commands that overtake throttled writes, which do not advance those. */
  private long lastAppliedInTurnNanos = lastAppliedNanos;

  ProposalDeadlines(Duration timeout) {
    this.timeoutNanos = timeout.toNanos();
  }

  void register(PendingProposal proposal) {
    proposal.deadlineNanos = proposal.startNanos + timeoutNanos;
    proposals.add(proposal);
  }

  void onApplied(ProposalBatch batch, long nowNanos) {
    lastAppliedNanos = nowNanos;
    if (batch.proposals.stream().anyMatch(proposal -> !proposal.bypassesThrottle)) {
      lastAppliedInTurnNanos = nowNanos;
    }
  }

  /** Restarts the timeout of a proposal from the last advance of its queue, if it is queued. */
  void extend(PendingProposal proposal) {
    long advancedNanos = proposal.bypassesThrottle ? lastAppliedNanos : lastAppliedInTurnNanos;
    if (proposal.batch == null && advancedNanos + timeoutNanos - proposal.deadlineNanos > 0) {
      proposal.deadlineNanos = advancedNanos + timeoutNanos;
    }
  }

  /** Marks a proposal as done and stops tracking it, so that its response is not retained. */
  void finish(PendingProposal proposal) {
    proposal.finish();
    proposals.remove(proposal);
  }

  /**
   * Returns the timed-out proposals, and the queued ones whose callers have stopped waiting.
   *
   * @param nowNanos the current {@link System#nanoTime}
   */
  List<PendingProposal> expired(long nowNanos) {
    proposals.forEach(this::extend);
    return proposals.stream()
        .filter(next ->
            next.deadlineNanos - nowNanos <= 0 || (next.batch == null && next.scope.isClosed()))
        .toList();
  }

  boolean isEmpty() {
    return proposals.isEmpty();
  }

  /** Returns all incomplete proposals, oldest first. */
  List<PendingProposal> all() {
    return List.copyOf(proposals);
  }
}
