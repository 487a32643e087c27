package io.tidemark.member.propose;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/** Completes the futures of proposals; those that were applied, in apply order. Thread-safe. */
final class ProposalCompleter {
  private final Executor completionExecutor;
  private final WriteMetrics metrics;

  ProposalCompleter(Executor completionExecutor, WriteMetrics metrics) {
    this.completionExecutor = completionExecutor;
    this.metrics = metrics;
  }

  /** Completes a proposal whose future has not been handed out yet. */
  void reject(PendingProposal proposal) {
    metrics.recordFailedProposals(1);
    proposal.deliverResult();
  }

  /** Completes proposals that were given up, in one task on the completion executor. */
  void fail(List<PendingProposal> proposals) {
    metrics.recordFailedProposals(proposals.size());
    completionExecutor.execute(() -> proposals.forEach(PendingProposal::deliverResult));
  }

  /**
   * Completes the proposals of an applied entry. Those of one executor complete in a single task,
   * so that their responses share one network write.
   *
   * @param onCompleted runs after the callbacks of all proposals, if there are any
   */
  void complete(
      List<PendingProposal> proposals, ProposalTimestamps timestamps, Runnable onCompleted) {
    metrics.recordCommitted(timestamps.applyStartNanos() - timestamps.sentNanos());
    Set<Executor> executors = new HashSet<>();
    proposals.forEach(proposal -> executors.add(proposal.callbackExecutor));
    AtomicInteger remaining = new AtomicInteger(executors.size());
    for (Executor executor : executors) {
      Runnable task =
          () -> {
            for (PendingProposal proposal : proposals) {
              if (proposal.callbackExecutor.equals(executor)) {
                proposal.deliverResult();
              }
            }
            metrics.recordReplied(System.nanoTime() - timestamps.applyEndNanos());
            if (remaining.decrementAndGet() == 0) {
              onCompleted.run();
            }
          };
      try {
        executor.execute(task);
      } catch (RejectedExecutionException _) {
        completionExecutor.execute(task);
      }
    }
  }
}
