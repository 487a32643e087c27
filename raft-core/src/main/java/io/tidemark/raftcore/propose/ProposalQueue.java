package io.tidemark.raftcore.propose;

import io.tidemark.api.flow.FairQueue;
import io.tidemark.api.flow.Flow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The proposals that are not yet in a batch, in a fair order by size. Guarded by the proposer's
 * lock.
 */
final class ProposalQueue {
  private final FairQueue<PendingProposal> fair = new FairQueue<>();

  /** The proposals that go before all others. */
  private final Deque<PendingProposal> requeued = new ArrayDeque<>();

  private long requeuedBytes;

  /**
   * Returns whether a command keeps the queue within {@code maxBytes}, and its client within its
   * share of them.
   */
  boolean admits(Flow flow, long size, long maxBytes) {
    return fair.admits(flow, size, maxBytes - requeuedBytes);
  }

  /**
   * Estimates the bytes that would be proposed before a new command: as many from each flow as its
   * own flow has.
   */
  long bytesAhead(Flow flow, long size) {
    return requeuedBytes
        + Math.min(fair.totalCost(), (fair.costOf(flow.client()) + size) * fair.flowCount());
  }

  void add(Flow flow, PendingProposal proposal) {
    proposal.position = fair.add(flow, proposal, proposal.size);
  }

  /** Puts already admitted proposals back at the head, in the given order. */
  void requeue(List<PendingProposal> commands) {
    for (int i = commands.size() - 1; i >= 0; i--) {
      PendingProposal proposal = commands.get(i);
      proposal.position = null;
      requeued.addFirst(proposal);
      requeuedBytes += proposal.size;
    }
  }

  @Nullable PendingProposal peek() {
    return requeued.isEmpty() ? fair.peek() : requeued.peek();
  }

  /** Removes a proposal whose caller is no longer waiting. */
  void remove(PendingProposal proposal) {
    if (proposal.position != null) {
      fair.remove(proposal.position);
    } else {
      requeued.remove(proposal);
      requeuedBytes -= proposal.size;
    }
  }

  /** Removes the next proposal and as many of the following ones as fit into one batch. */
  List<PendingProposal> take(long maxBytes, boolean throttled) {
    List<PendingProposal> taken = new ArrayList<>();
    long takenBytes = 0;
    int maxCommands = Integer.MAX_VALUE;
    for (PendingProposal head = peek();
        head != null && (taken.isEmpty() || takenBytes + head.size <= maxBytes);
        head = peek()) {
      maxCommands = Math.min(maxCommands, head.maxBatchCommands);
      if (taken.size() >= maxCommands
          || (throttled && !taken.isEmpty() && !head.bypassesThrottle)) {
        break;
      }
      if (requeued.isEmpty()) {
        fair.poll();
      } else {
        remove(head);
      }
      takenBytes += head.size;
      taken.add(head);
    }
    return taken;
  }

  int size() {
    return requeued.size() + fair.size();
  }

  /** Returns the total size of the queued commands. */
  long bytes() {
    return requeuedBytes + fair.totalCost();
  }
}
