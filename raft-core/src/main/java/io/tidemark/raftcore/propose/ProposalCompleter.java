package io.tidemark.raftcore.propose;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.statemachine.command.CommandResult;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** Completes the callers of entries that were applied, in apply order. Thread-safe. */
final class ProposalCompleter {
  private final Executor completions;
  private final WriteMetrics metrics;

  ProposalCompleter(Executor completions, WriteMetrics metrics) {
    this.completions = completions;
    this.metrics = metrics;
  }

  /**
   * Completes the callers of a batch that is over and was sealed, so that its commands are final.
   *
   * @param outcomes one a command; without them, what became of the commands is unknown
   */
  void settle(ProposalBatch batch, List<CommandResult> outcomes, ProposalTimestamps times) {

    metrics.committed(times.applyNanos() - times.sentNanos());
    Set<Executor> callers = new HashSet<>();
    for (PendingProposal pending : batch.commands) {
      if (callers.add(pending.caller)) {
        Runnable telling = () -> tell(pending.caller, batch.commands, outcomes, times);
        try {
          pending.caller.execute(telling);
        } catch (RejectedExecutionException stopped) {
          completions.execute(telling);
        }
      }
    }
  }

  /** All callers of one thread in one go: their answers leave by one write to the network. */
  private void tell(
      Executor caller,
      List<PendingProposal> commands,
      List<CommandResult> outcomes,
      ProposalTimestamps times) {
    for (int i = 0; i < commands.size(); i++) {
      PendingProposal pending = commands.get(i);
      boolean known = outcomes.size() == commands.size();
      // A displaced command was requeued, or had timed out before.
      if (pending.caller.equals(caller)
          && !(known && outcomes.get(i).equals(ProposalBatch.DISPLACED))) {
        pending.future.complete(
            known
                ? new ProposalResult.Applied(outcomes.get(i), times)
                : new ProposalResult.Unknown(EtcdError.TIMEOUT));
      }
    }
    metrics.replied(System.nanoTime() - times.appliedNanos());
  }
}
