package io.tidemark.raftcore.propose;

import com.google.protobuf.ByteString;
import io.tidemark.api.flow.Flow;
import io.tidemark.statemachine.command.ApplyWork;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Tracks the deadlines of proposals. All have the same timeout, so arrival order is deadline order.
 * Guarded by the proposer's lock. The timeout is etcd's {@code ReqTimeout}.
 */
final class ProposalDeadlines {
  private final long timeoutNanos;
  private final Deque<PendingProposal> proposals = new ArrayDeque<>();

  ProposalDeadlines(Duration timeout) {
    this.timeoutNanos = timeout.toNanos();
  }

  /** Returns the {@link System#nanoTime} at which a proposal was registered. */
  long startNanos(PendingProposal proposal) {
    return proposal.deadlineNanos - timeoutNanos;
  }

  /** Creates and tracks a proposal whose timeout starts now. */
  PendingProposal register(
      ByteString encoded,
      ApplyWork work,
      Flow flow,
      Executor callbackExecutor,
      BooleanSupplier cancelled) {
    PendingProposal proposal =
        new PendingProposal(
            encoded, work, flow, System.nanoTime() + timeoutNanos, callbackExecutor, cancelled);
    proposals.add(proposal);
    return proposal;
  }

  /**
   * Removes and returns the timed-out proposals, and drops completed ones from the head of the
   * queue.
   *
   * @param nowNanos the current {@link System#nanoTime}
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

  /** Removes and returns all incomplete proposals, oldest first. */
  List<PendingProposal> takeAll() {
    List<PendingProposal> all = proposals.stream().filter(proposal -> !proposal.done).toList();
    proposals.clear();
    return all;
  }
}
