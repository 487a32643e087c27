package io.tidemark.raftcore.propose;

import com.google.protobuf.ByteString;
import io.tidemark.api.flow.Flow;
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

  /** Stops tracking a completed proposal, which would otherwise retain its response. */
  void remove(PendingProposal proposal) {
    proposals.remove(proposal);
  }

  /**
   * Removes and returns the timed-out proposals.
   *
   * @param nowNanos the current {@link System#nanoTime}
   */
  List<PendingProposal> takeExpired(long nowNanos) {
    List<PendingProposal> expired =
        proposals.stream().takeWhile(head -> head.deadlineNanos - nowNanos <= 0).toList();
    expired.forEach(proposals::remove);
    return expired;
  }

  /** Removes and returns all incomplete proposals, oldest first. */
  List<PendingProposal> takeAll() {
    List<PendingProposal> all = List.copyOf(proposals);
    proposals.clear();
    return all;
  }
}
