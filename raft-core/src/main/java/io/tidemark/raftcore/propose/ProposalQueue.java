package io.tidemark.raftcore.propose;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Commands that stand in no entry yet, in order of arrival. Guarded by the proposer's lock. */
final class ProposalQueue {
  private final Deque<PendingProposal> queue = new ArrayDeque<>();
  private long bytes;

  void add(PendingProposal proposal) {
    queue.add(proposal);
    bytes += proposal.size;
  }

  /** Puts commands back at the head, in the given order. They were admitted before. */
  void requeue(List<PendingProposal> commands) {
    for (int i = commands.size() - 1; i >= 0; i--) {
      queue.addFirst(commands.get(i));
      bytes += commands.get(i).size;
    }
  }

  @Nullable PendingProposal peek() {
    return queue.peek();
  }

  /** Takes out a command that nobody waits for any more. */
  void remove(PendingProposal proposal) {
    queue.remove(proposal); // equal waits: it is at the head
    bytes -= proposal.size;
  }

  /** Takes out the oldest command, and those behind it as far as they fit. */
  List<PendingProposal> take(long maxBytes) {
    List<PendingProposal> taken = new ArrayList<>();
    long takenBytes = 0;
    int maxCommands = Integer.MAX_VALUE;
    for (PendingProposal head = queue.peek();
        head != null && (taken.isEmpty() || takenBytes + head.size <= maxBytes);
        head = queue.peek()) {
      maxCommands = Math.min(maxCommands, head.maxBatchCommands);
      if (taken.size() >= maxCommands) {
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

  /** Bytes of the commands. */
  long bytes() {
    return bytes;
  }
}
