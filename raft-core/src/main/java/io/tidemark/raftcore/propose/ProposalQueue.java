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

  void add(PendingProposal pending) {
    queue.add(pending);
    bytes += pending.size;
  }

  /** Puts commands back at the head, in the given order. They were admitted before. */
  void requeue(List<PendingProposal> commands) {
    for (int i = commands.size() - 1; i >= 0; i--) {
      queue.addFirst(commands.get(i));
      bytes += commands.get(i).size;
    }
  }

  @Nullable PendingProposal head() {
    return queue.peek();
  }

  /** Takes out a command that nobody waits for any more. */
  void remove(PendingProposal pending) {
    queue.remove(pending); // equal waits: it is at the head
    bytes -= pending.size;
  }

  /** Takes out the oldest command, and those behind it as far as they fit. */
  List<PendingProposal> take(long bytesMax) {
    List<PendingProposal> taken = new ArrayList<>();
    long takenBytes = 0;
    int commandsMax = Integer.MAX_VALUE;
    for (PendingProposal head = queue.peek();
        head != null && (taken.isEmpty() || takenBytes + head.size <= bytesMax);
        head = queue.peek()) {
      commandsMax = Math.min(commandsMax, head.batchCommandsMax);
      if (taken.size() >= commandsMax) {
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
