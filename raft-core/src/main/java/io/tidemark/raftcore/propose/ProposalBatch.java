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
    PARKED,
    /** Handed to {@link #target}; no answer yet. */
    SENDING,
    /** Applied on the leader; our own apply will come. */
    SENT,
    /** Applied, or nobody waits any more. */
    OVER
  }

  /** The outcome of a command for which its entry had no apply budget left. */
  static final CommandResult DISPLACED = new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);

  final long sequence;

  /** Final once {@link #sealed}; until then a command that ends leaves it. */
  final List<PendingProposal> commands;

  /** Whether the entry's bytes are fixed. */
  boolean sealed;

  final long bytes;
  State state = State.PARKED;

  /** Whether an earlier attempt may have brought it into a log. */
  boolean doubtful;

  /** Commands whose callers still wait. */
  int waiting;

  /** Tells the answer to the last attempt from answers to earlier ones. */
  int attempt;

  /** When it was first handed to a leader; 0 = not yet. On the clock of System.nanoTime. */
  long sentNanos;

  @Nullable String target;
  @Nullable ByteString entry;

  ProposalBatch(long sequence, List<PendingProposal> commands, long bytes) {
    this.sequence = sequence;
    this.commands = new ArrayList<>(commands);
    this.bytes = bytes;
    this.waiting = commands.size();
  }

  /** Fixes the content, and takes the commands' bytes out of them. */
  List<ByteString> seal() {
    sealed = true;
    List<ByteString> encoded = new ArrayList<>(commands.size());
    for (PendingProposal pending : commands) {
      encoded.add(pending.encoded);
      pending.encoded = ByteString.EMPTY;
    }
    return encoded;
  }

  /**
   * Takes back the commands that were rejected only because those before them had used up the
   * entry's apply budget ({@code ApplyBudget}). They changed nothing, so they can be proposed
   * again. The first command of an entry has the whole budget, so each round makes progress; and
   * each round halves the entries, so that few commands are evaluated in vain.
   *
   * @param outcomes one for each command, or none if they are unknown
   * @return the commands, in order and with their bytes, that are no longer part of this batch
   */
  List<PendingProposal> takeDisplaced(List<CommandResult> outcomes) {
    ByteString whole = entry;
    if (whole == null || !outcomes.contains(DISPLACED)) {
      return List.of();
    }
    List<PendingProposal> displaced = new ArrayList<>();
    int offset = EntryCodec.overheadBytes();
    for (int i = 0; i < commands.size(); i++) {
      PendingProposal pending = commands.get(i);
      if (!pending.settled && outcomes.get(i).equals(DISPLACED)) {
        pending.encoded = whole.substring(offset, offset + pending.size);
        pending.batch = null;
        displaced.add(pending);
      }
      offset += pending.size;
    }
    displaced.forEach(pending -> pending.batchCommandsMax = (displaced.size() + 1) / 2);
    return displaced;
  }

  /** The answer to an attempt; one to an earlier attempt means nothing any more. */
  void answered(int toAttempt, SubmitResult result) {
    if (state != State.SENDING || attempt != toAttempt) {
      return;
    }
    switch (result) {
      case DONE -> state = State.SENT;
      case REFUSED -> state = State.PARKED;
      case UNKNOWN -> doubt();
    }
  }

  /** The last attempt may have come to something or not; another one is needed. */
  void doubt() {
    doubtful = true;
    state = State.PARKED;
  }

  /** A caller waits no longer; returns how its command ended. */
  ProposalResult giveUp(PendingProposal pending, EtcdError error) {
    boolean surelyNowhere = !sealed || (state == State.PARKED && !doubtful && waiting == 1);
    if (!sealed) {
      commands.remove(pending); // never sent, and now it never will be
    }
    waiting--;
    return surelyNowhere ? new ProposalResult.NotStarted(error) : new ProposalResult.Unknown(error);
  }
}
