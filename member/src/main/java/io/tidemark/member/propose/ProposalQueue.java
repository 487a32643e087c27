package io.tidemark.member.propose;

import io.tidemark.common.flow.FairQueue;
import io.tidemark.statemachine.command.CommandResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The proposals that are not yet in a batch, in a fair order by their size and their estimated
 * apply time, at a byte per nanosecond.
 */
final class ProposalQueue {
  private final FairQueue<PendingProposal> fair = new FairQueue<>();

  private final ApplyTimeEstimator estimator = new ApplyTimeEstimator();

  /** The proposals that go before all others while the {@link WriteThrottle} delays those. */
  private final Deque<PendingProposal> bypassing = new ArrayDeque<>();

  private long bypassingBytes;

  void add(PendingProposal proposal) {
    add(proposal, /* first= */ false);
  }

  private void add(PendingProposal proposal, boolean first) {
    if (proposal.bypassesThrottle) {
      if (first) {
        bypassing.addFirst(proposal);
      } else {
        bypassing.addLast(proposal);
      }
      bypassingBytes += proposal.size;
    } else {
      proposal.chargedNanos = estimator.estimateNanos(proposal);
      proposal.position =
          fair.add(proposal.flow, proposal, proposal.size, proposal.chargedNanos, first);
    }
  }

  /** Puts already admitted proposals back at the head of their flows, in the given order. */
  void requeue(List<PendingProposal> proposals) {
    for (int i = proposals.size() - 1; i >= 0; i--) {
      add(proposals.get(i), /* first= */ true);
    }
  }

  /**
   * Records the cost of an entry, and charges the flows whose scans took too long.
   *
   * @param results one for each proposal, or empty
   */
  void onApplied(List<PendingProposal> proposals, List<CommandResult> results, long entryNanos) {
    List<PendingProposal> applied = new ArrayList<>(proposals.size());
    for (int i = 0; i < proposals.size(); i++) {
      CommandResult result = results.isEmpty() ? null : results.get(i);
      if (result instanceof CommandResult.Success success) {
        estimator.recordResponse(proposals.get(i).flow.client(), success.response().size());
      }
      if (!ProposalBatch.OVER_BUDGET.equals(result)) {
        applied.add(proposals.get(i));
      }
    }
    long scanNanos = estimator.record(applied, entryNanos);
    for (PendingProposal proposal : applied) {
      long excessNanos = proposal.work.scans() * scanNanos - proposal.chargedNanos;
      // A client with nothing queued pays through the higher estimate of its next command.
      if (excessNanos > 0 && fair.costOf(proposal.flow.client()) > 0) {
        fair.charge(proposal.flow, excessNanos);
      }
    }
  }

  /** Returns the current estimate of the time that it takes to apply the proposals. */
  long estimateNanos(List<PendingProposal> proposals) {
    return proposals.stream().mapToLong(estimator::estimateNanos).sum();
  }

  @Nullable PendingProposal peek() {
    return bypassing.isEmpty() ? fair.peek() : bypassing.peek();
  }

  /** Removes a proposal whose caller is no longer waiting. */
  void remove(PendingProposal proposal) {
    if (proposal.position != null) {
      fair.remove(proposal.position);
    } else {
      bypassing.remove(proposal);
      bypassingBytes -= proposal.size;
    }
  }

  /**
   * Removes the next proposal and as many of the following ones as fit into one batch.
   *
   * @param cancelled receives the proposals that were removed because their callers stopped waiting
   * @return the batch, which is empty if only such proposals were left
   */
  List<PendingProposal> take(
      long maxBytes, long maxApplyNanos, boolean throttled, List<PendingProposal> cancelled) {
    List<PendingProposal> taken = new ArrayList<>();
    long bytes = 0;
    long applyNanos = 0;
    int maxCommands = Integer.MAX_VALUE;
    for (PendingProposal head = peek(); head != null; head = peek()) {
      long headNanos = estimator.estimateNanos(head);
      boolean fits =
          bytes + head.size <= maxBytes
              && applyNanos + headNanos <= maxApplyNanos
              && taken.size() < Math.min(maxCommands, head.maxBatchCommands);
      if ((!fits && !taken.isEmpty()) || (throttled && !head.bypassesThrottle)) {
        break;
      }
      if (!head.encode()) {
        remove(head);
        cancelled.add(head);
        continue;
      }
      bytes += head.size;
      applyNanos += headNanos;
      maxCommands = Math.min(maxCommands, head.maxBatchCommands);
      if (bypassing.isEmpty()) {
        fair.poll();
      } else {
        remove(head);
      }
      taken.add(head);
    }
    return taken;
  }

  int size() {
    return bypassing.size() + fair.size();
  }

  /** Returns the total size of the queued commands. */
  long bytes() {
    return bypassingBytes + fair.totalCost();
  }
}
