package io.tidemark.member.propose;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the deadlines of proposals. The timeout of a queued proposal restarts whenever its queue
 * advances, so that only a stall fails it. The timeout is etcd's {@code ReqTimeout}.
 */
final class ProposalDeadlines {
  private final long timeoutNanos;
  private final Set<PendingProposal> proposals = new LinkedHashSet<>();
  private long lastAppliedNanos;

  /** The same without the commands that overtake throttled writes, which do not advance those. */
  private long lastAppliedInTurnNanos;

  ProposalDeadlines(Duration timeout, long nowNanos) {
    this.lastAppliedNanos = nowNanos;
    this.lastAppliedInTurnNanos = nowNanos;
    this.timeoutNanos = timeout.toNanos();
  }

  void register(PendingProposal proposal, long nowNanos) {
    proposal.startNanos = nowNanos;
    proposal.deadlineNanos = nowNanos + timeoutNanos;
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

  void remove(PendingProposal proposal) {
    proposals.remove(proposal);
  }

  /** Returns the timed-out proposals, and the cancelled ones that can still be withdrawn. */
  List<PendingProposal> expired(long nowNanos) {
    proposals.forEach(this::extend);
    return proposals.stream()
        .filter(next ->
            next.deadlineNanos - nowNanos <= 0
                || (next.scope.isClosed() && (next.batch == null || next.batch.canWithdraw())))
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
