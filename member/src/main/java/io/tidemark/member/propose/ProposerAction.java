package io.tidemark.member.propose;

import java.util.List;
import java.util.concurrent.Executor;

/** What a {@link Proposer} asks its driver to do. The actions of an event are taken in order. */
sealed interface ProposerAction {
  /** Calls {@link Proposer#onWake} after a delay. A later request with no delay replaces it. */
  record Wake(long delayNanos) implements ProposerAction {}

  /** Calls {@link Proposer#onWake} on a caller's executor, which saves the switch of a thread. */
  record WakeOn(Executor executor) implements ProposerAction {}

  /** Calls {@link Proposer#tick} within a fraction of a second. */
  record Tick() implements ProposerAction {}

  /**
   * Starts an attempt, and calls {@link Proposer#onSent}. Calls {@link Proposer#onResponse} when
   * the attempt ends.
   *
   * @param commands the number of commands in the entry
   * @param queuedNanos how long the first of them has waited
   */
  record Send(Attempt attempt, int commands, long queuedNanos) implements ProposerAction {}

  /** Gives a proposal that was not accepted its {@link PendingProposal#result}. */
  record Reject(PendingProposal proposal) implements ProposerAction {}

  /** Gives proposals that were given up their results. */
  record Fail(List<PendingProposal> proposals) implements ProposerAction {}

  /**
   * Gives the proposals of an applied entry their results, and calls {@link Proposer#onDelivered}
   * once their callbacks have run.
   *
   * @param large whether no batch is formed until then
   */
  record Complete(List<PendingProposal> proposals, ProposalTimestamps timestamps, boolean large)
      implements ProposerAction {}
}
