package io.tidemark.member.propose;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Collects the futures to complete while the proposer's lock is held, and completes them on an
 * executor, outside the lock.
 */
final class DeferredCompletions {
  private final List<Runnable> actions = new ArrayList<>();

  void add(PendingProposal proposal, ProposalResult result) {
    actions.add(() -> proposal.future.complete(result));
  }

  void run(Executor executor) {
    if (!actions.isEmpty()) {
      executor.execute(() -> actions.forEach(Runnable::run));
    }
  }
}
