package io.tidemark.raftcore.propose;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * When each command has to have an answer. All wait equally long, so the order of arrival is the
 * order of the deadlines. Guarded by the proposer's lock.
 */
final class ProposalDeadlines {
  private final long timeoutNanos;
  private final Deque<PendingProposal> proposals = new ArrayDeque<>();

  ProposalDeadlines(Duration timeout) {
    this.timeoutNanos = timeout.toNanos();
  }

  /** When a command was taken in, on the clock of {@link System#nanoTime}. */
  long startNanos(PendingProposal proposal) {
    return proposal.deadlineNanos - timeoutNanos;
  }

  /** Takes a command in, whose time runs from now. */
  PendingProposal register(ByteString encoded, Executor callbackExecutor) {
    PendingProposal proposal =
        new PendingProposal(encoded, System.nanoTime() + timeoutNanos, callbackExecutor);
    proposals.add(proposal);
    return proposal;
  }

  /**
   * Takes out those that have no answer and no time left; forgets those that have one.
   *
   * @param nowNanos on the clock of {@link System#nanoTime}
   */
  List<PendingProposal> takeExpired(long nowNanos) {
    List<PendingProposal> expired = new ArrayList<>();
    for (PendingProposal head = proposals.peek();
        head != null && (head.done || head.deadlineNanos - nowNanos <= 0);
        head = proposals.peek()) {
      proposals.remove();
      if (!head.done) {
        expired.add(head);
      }
    }
    return expired;
  }

  /** Takes out all that have no answer, oldest first. */
  List<PendingProposal> takeAll() {
    List<PendingProposal> all = proposals.stream().filter(proposal -> !proposal.done).toList();
    proposals.clear();
    return all;
  }
}
