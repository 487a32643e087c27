package io.tidemark.raftcore.propose;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The proposals that are not yet in a batch, in arrival order. Guarded by the proposer's lock. */
final class ProposalQueue {
  private final Deque<PendingProposal> queue = new ArrayDeque<>();
  private long bytes;

  void add(PendingProposal proposal) {
    queue.add(proposal);
    bytes += proposal.size;
  }

  /** Puts already admitted proposals back at the head, in the given order. */
  void requeue(List<PendingProposal> commands) {
    for (int i = commands.size() - 1; i >= 0; i--) {
      queue.addFirst(commands.get(i));
      bytes += commands.get(i).size;
    }
  }

  @Nullable PendingProposal peek() {
    return queue.peek();
  }

  /** Removes a proposal whose caller is no longer waiting. */
  void remove(PendingProposal proposal) {
    queue.remove(proposal); // cheap: the oldest proposal times out first
    bytes -= proposal.size;
  }

  /** Removes the oldest proposal and as many of the following ones as fit into one batch. */
  List<PendingProposal> take(long maxBytes, boolean throttled) {
    List<PendingProposal> taken = new ArrayList<>();
    long takenBytes = 0;
    int maxCommands = Integer.MAX_VALUE;
    for (PendingProposal head = queue.peek();
        head != null && (taken.isEmpty() || takenBytes + head.size <= maxBytes);
        head = queue.peek()) {
      maxCommands = Math.min(maxCommands, head.maxBatchCommands);
      if (taken.size() >= maxCommands
          || (throttled && !taken.isEmpty() && !head.bypassesThrottle)) {
        break;
      }
      queue.remove();
      takenBytes += head.size;
      taken.add(head);
    }
    bytes -= takenBytes;
    return taken;
  }

  int size() {
    return queue.size();
  }

  /** Returns the total size of the queued commands. */
  long bytes() {
    return bytes;
  }
}
