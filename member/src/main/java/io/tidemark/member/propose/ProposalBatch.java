package io.tidemark.member.propose;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.command.CommandResult;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A batch of proposals that is submitted as one Raft entry. Guarded by the proposer's lock. */
final class ProposalBatch {
  /** The submission state of a batch. */
  private enum State {
    /** Waiting for a leader to accept it. */
    WAITING_FOR_LEADER,
    /** Sent to {@link #target}; the response is pending. */
    SENDING,
    /** Applied on the leader; the local apply is pending. */
    APPLIED_ON_LEADER,
    /** Applied locally, or no caller waits for it any longer. */
    FINISHED
  }

  /**
   * The result of a command that was not applied because earlier commands had used up the entry's
   * limit on apply work ({@code ApplyBudget}).
   */
  static final CommandResult OVER_BUDGET = new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);

  final long sequence;

  /**
   * The commands of the entry. Those that time out are removed, but only until the entry is encoded
   * ({@link #sealed}).
   */
  final List<PendingProposal> proposals;

  /**
   * Whether the commands have been taken for encoding into an entry, after which none may be
   * removed.
   */
  private boolean sealed;

  final long bytes;

  /** The estimated time to apply the entry. */
  long applyNanos;

  private State state = State.WAITING_FOR_LEADER;

  /** Whether an earlier attempt may have appended the entry to a log. */
  private boolean maybeAppended;

  /** The number of commands whose callers are still waiting. */
  int waiters;

  /** Identifies the current attempt, so that responses to earlier attempts can be ignored. */
  private int attempt;

  /** The {@link System#nanoTime} of the first submission, or 0 before it. */
  long sentNanos;

  private @Nullable String target;
  @Nullable ByteString entry;

  ProposalBatch(long sequence, List<PendingProposal> proposals, long bytes) {
    this.sequence = sequence;
    this.proposals = new ArrayList<>(proposals);
    this.bytes = bytes;
    this.waiters = proposals.size();
  }

  /** Makes the proposals refer to this batch, whose apply time is estimated as given. */
  void onFormed(long estimatedApplyNanos) {
    applyNanos = estimatedApplyNanos;
    proposals.forEach(proposal -> proposal.batch = this);
  }

  /** Returns whether the batch waits to be sent to a leader, for the first time or again. */
  boolean isWaitingForLeader() {
    return state == State.WAITING_FOR_LEADER;
  }

  /** Returns the time until the last deadline of the proposals, or 0 if all have passed. */
  long remainingNanos(long nowNanos) {
    long nanos = 0;
    for (PendingProposal proposal : proposals) {
      nanos = Math.max(nanos, proposal.deadlineNanos - nowNanos);
    }
    return nanos;
  }

  /** Records an attempt to send the entry, and returns its number for {@link #onSubmitResult}. */
  int startAttempt(String leader, ByteString encodedEntry, long nowNanos) {
    if (sentNanos == 0) {
      sentNanos = nowNanos;
    }
    state = State.SENDING;
    target = leader;
    entry = encodedEntry;
    return ++attempt;
  }

  /**
   * Gives up an attempt that went to another leader, which may never respond. Returns whether there
   * was one.
   */
  boolean abandonAttemptUnlessSentTo(String leader) {
    if (state != State.SENDING || leader.equals(target)) {
      return false;
    }
    markMaybeAppended();
    return true;
  }

  void finish() {
    state = State.FINISHED;
    entry = null;
  }

  /** Fixes the batch's content and moves the encoded commands out of the proposals. */
  List<ByteString> seal() {
    sealed = true;
    List<ByteString> encoded = new ArrayList<>(proposals.size());
    for (PendingProposal proposal : proposals) {
      encoded.add(proposal.encoded);
      proposal.encoded = ByteString.EMPTY;
    }
    return encoded;
  }

  /**
   * Removes the commands that were rejected only because earlier commands had used up the entry's
   * {@code ApplyBudget}. They had no effect, so they can be proposed again. The first command of an
   * entry has the whole budget, so each round makes progress. Each round also halves the batch
   * size, so that few commands are evaluated repeatedly.
   *
   * @param results one per command, or empty if the results are unknown
   * @return the removed proposals in order
   */
  List<PendingProposal> takeOverBudget(List<CommandResult> results) {
    if (entry == null || !results.contains(OVER_BUDGET)) {
      return List.of();
    }
    List<PendingProposal> overBudget = new ArrayList<>();
    for (int i = 0; i < proposals.size(); i++) {
      PendingProposal proposal = proposals.get(i);
      if (!proposal.done && results.get(i).equals(OVER_BUDGET)) {
        proposal.batch = null;
        overBudget.add(proposal);
      }
    }
    overBudget.forEach(proposal -> proposal.maxBatchCommands = (overBudget.size() + 1) / 2);
    return overBudget;
  }

  /** Handles the response to a submission attempt. Responses to earlier attempts are ignored. */
  void onSubmitResult(int resultAttempt, SubmitResult result) {
    if (state != State.SENDING || attempt != resultAttempt) {
      return;
    }
    switch (result) {
      case APPLIED -> state = State.APPLIED_ON_LEADER;
      case REJECTED -> state = State.WAITING_FOR_LEADER;
      case UNKNOWN -> markMaybeAppended();
    }
  }

  /** Records that the outcome of the last attempt is unknown and that the batch must be resent. */
  private void markMaybeAppended() {
    maybeAppended = true;
    state = State.WAITING_FOR_LEADER;
  }

  /**
   * Records that a proposal's caller stops waiting, as on a timeout. Returns {@code NotStarted} if
   * the command can never be applied, otherwise {@code Unknown}.
   */
  ProposalResult abandon(PendingProposal proposal, EtcdError error) {
    boolean neverAppended = !sealed || (isWaitingForLeader() && !maybeAppended && waiters == 1);
    if (!sealed) {
      proposals.remove(proposal); // not sent yet, so it never will be
    }
    waiters--;
    return neverAppended ? new ProposalResult.NotStarted(error) : new ProposalResult.Unknown(error);
  }
}
