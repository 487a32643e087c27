package io.tidemark.raftcore.propose;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One entry on its way. Guarded by the proposer's lock. */
final class ProposalBatch {
  /** Where an entry stands. */
  enum State {
    /** Waits for a leader that takes it. */
    WAITING_FOR_LEADER,
    /** Handed to {@link #target}; no answer yet. */
    SENDING,
    /** Applied on the leader; our own apply will come. */
    APPLIED_ON_LEADER,
    /** Applied, or nobody waits any more. */
    FINISHED
  }

  /** The outcome of a command for which its entry had no apply budget left. */
  static final CommandResult OVER_BUDGET = new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);

  final long sequence;

  /** Final once {@link #sealed}; until then a command that ends leaves it. */
  final List<PendingProposal> proposals;

  /** Whether the entry's bytes are fixed. */
  boolean sealed;

  final long bytes;
  State state = State.WAITING_FOR_LEADER;

  /** Whether an earlier attempt may have brought it into a log. */
  boolean maybeAppended;

  /** Commands whose callers still wait. */
  int waiters;

  /** Tells the answer to the last attempt from answers to earlier ones. */
  int attempt;

  /** When it was first handed to a leader; 0 = not yet. On the clock of System.nanoTime. */
  long sentNanos;

  @Nullable String target;
  @Nullable ByteString entry;

  ProposalBatch(long sequence, List<PendingProposal> proposals, long bytes) {
    this.sequence = sequence;
    this.proposals = new ArrayList<>(proposals);
    this.bytes = bytes;
    this.waiters = proposals.size();
  }

  /** Fixes the content, and takes the commands' bytes out of them. */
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
   * Takes back the commands that were rejected only because those before them had used up the
   * entry's apply budget ({@code ApplyBudget}). They changed nothing, so they can be proposed
   * again. The first command of an entry has the whole budget, so each round makes progress; and
   * each round halves the entries, so that few commands are evaluated in vain.
   *
   * @param results one for each command, or none if they are unknown
   * @return the commands, in order and with their bytes, that are no longer part of this batch
   */
  List<PendingProposal> takeOverBudget(List<CommandResult> results) {
    ByteString encodedEntry = entry;
    if (encodedEntry == null || !results.contains(OVER_BUDGET)) {
      return List.of();
    }
    List<PendingProposal> overBudget = new ArrayList<>();
    int offset = EntryCodec.overheadBytes();
    for (int i = 0; i < proposals.size(); i++) {
      PendingProposal proposal = proposals.get(i);
      if (!proposal.done && results.get(i).equals(OVER_BUDGET)) {
        proposal.encoded = encodedEntry.substring(offset, offset + proposal.size);
        proposal.batch = null;
        overBudget.add(proposal);
      }
      offset += proposal.size;
    }
    overBudget.forEach(proposal -> proposal.maxBatchCommands = (overBudget.size() + 1) / 2);
    return overBudget;
  }

  /** The answer to an attempt; one to an earlier attempt means nothing any more. */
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

  /** The last attempt may have come to something or not; another one is needed. */
  void markMaybeAppended() {
    maybeAppended = true;
    state = State.WAITING_FOR_LEADER;
  }

  /** A caller waits no longer; returns how its command ended. */
  ProposalResult abandon(PendingProposal proposal, EtcdError error) {
    boolean neverAppended =
        !sealed || (state == State.WAITING_FOR_LEADER && !maybeAppended && waiters == 1);
    if (!sealed) {
      proposals.remove(proposal); // never sent, and now it never will be
    }
    waiters--;
    return neverAppended ? new ProposalResult.NotStarted(error) : new ProposalResult.Unknown(error);
  }
}
