package io.tidemark.member.propose;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.command.CommandResult;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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

  /** Completes proposals that were given up, in one task on the completion executor. */
  void fail(Map<PendingProposal, ProposalResult> results) {
    if (!results.isEmpty()) {
      completionExecutor.execute(
          () -> results.forEach((proposal, result) -> proposal.future.complete(result)));
    }
  }

  /**
   * Completes the proposals of a batch whose entry has been applied.
   *
   * @param results one per command, or empty if the results are unknown
   * @param onCompleted runs after the callbacks of all proposals
   */
  void complete(
      ProposalBatch batch,
      List<CommandResult> results,
      ProposalTimestamps timestamps,
      Runnable onCompleted) {

    metrics.recordCommitted(timestamps.applyStartNanos() - timestamps.sentNanos());
    Set<Executor> executors = new HashSet<>();
    batch.proposals.forEach(proposal -> executors.add(proposal.callbackExecutor));
    AtomicInteger remaining = new AtomicInteger(executors.size());
    for (Executor executor : executors) {
      Runnable task =
          () -> {
            try {
              completeOn(executor, batch.proposals, results, timestamps);
            } finally {
              if (remaining.decrementAndGet() == 0) {
                onCompleted.run();
              }
            }
          };
      try {
        executor.execute(task);
      } catch (RejectedExecutionException stopped) {
        completionExecutor.execute(task);
      }
    }
  }

  /**
   * Completes all proposals of one executor in a single task, so that their responses share one
   * network write.
   */
  private void completeOn(
      Executor callbackExecutor,
      List<PendingProposal> proposals,
      List<CommandResult> results,
      ProposalTimestamps timestamps) {
    for (int i = 0; i < proposals.size(); i++) {
      PendingProposal proposal = proposals.get(i);
      boolean known = results.size() == proposals.size();
      // Skip a command that exceeded the entry's ApplyBudget: it will be proposed again, or has
      // already timed out.
      if (proposal.callbackExecutor.equals(callbackExecutor)
          && !(known && results.get(i).equals(ProposalBatch.OVER_BUDGET))) {
        proposal.future.complete(
            known
                ? new ProposalResult.Applied(results.get(i), timestamps)
                : new ProposalResult.Unknown(EtcdError.TIMEOUT));
      }
    }
    metrics.recordReplied(System.nanoTime() - timestamps.applyEndNanos());
  }
}
