package io.tidemark.member.propose;

import com.google.protobuf.ByteString;
import io.tidemark.common.flow.Flow;
import io.tidemark.statemachine.command.ApplyWork;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Tracks the deadlines of proposals. All have the same timeout, so arrival order is deadline order.
 * Guarded by the proposer's lock. The timeout is etcd's {@code ReqTimeout}.
 */
final class ProposalDeadlines {
  private final long timeoutNanos;
  private final Set<PendingProposal> proposals = new LinkedHashSet<>();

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

  /** Marks a proposal as done and stops tracking it, so that its response is not retained. */
  void finish(PendingProposal proposal) {
    proposal.done = true;
    proposals.remove(proposal);
  }

  /**
   * Returns the timed-out proposals, and the queued ones whose callers have stopped waiting.
   *
   * @param nowNanos the current {@link System#nanoTime}
   */
  List<PendingProposal> expired(long nowNanos) {
    return proposals.stream()
        .filter(
            next ->
                next.deadlineNanos - nowNanos <= 0
                    || (next.batch == null && next.cancelled.getAsBoolean()))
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
