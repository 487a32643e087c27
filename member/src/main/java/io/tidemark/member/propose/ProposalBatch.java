package io.tidemark.member.propose;

import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A batch of proposals that is submitted as one Raft entry. Belongs to the {@link Proposer}. */
final class ProposalBatch {
  private enum State {
    /** Waiting for a leader to accept it. */
    WAITING_FOR_LEADER,
    /** Sent to {@link #target}; the response is pending. */
    SENDING,
    /** Applied on the leader; the local apply is pending. */
    APPLIED_ON_LEADER
  }

  /**
   * The result of a command that was not applied because earlier commands had used up the entry's
   * limit on apply work ({@code ApplyBudget}).
   */
  static final CommandResult OVER_BUDGET = new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);

  final BatchId id;

  /** The commands of the entry. One that is given up leaves only until the first attempt. */
  final List<PendingProposal> proposals;

  final long bytes;

  /** The estimated time to apply the entry. */
  final long applyNanos;

  /** The number of commands whose callers are still waiting. */
  int waiters;

  /** Whether more commands were waiting than this batch could take. */
  boolean leftCommandsQueued;

  /** The time of the first attempt. */
  long sentNanos;

  private State state = State.WAITING_FOR_LEADER;

  /** Whether an earlier attempt may have appended the entry to a log. */
  private boolean maybeAppended;

  private int attempts;
  private @Nullable String target;

  /** Null until the first attempt. */
  private @Nullable Supplier<ByteString> entry;

  /** Creates a batch, and makes the proposals refer to it. */
  ProposalBatch(BatchId id, List<PendingProposal> proposals, long bytes, long applyNanos) {
    this.id = id;
    this.proposals = new ArrayList<>(proposals);
    this.bytes = bytes;
    this.applyNanos = applyNanos;
    this.waiters = proposals.size();
    proposals.forEach(proposal -> proposal.batch = this);
  }

  /** Returns whether a proposal has neither been given up, nor been queued again. */
  boolean isAwaitedBy(PendingProposal proposal) {
    return proposal.batch == this;
  }

  /** Returns the proposals that await this batch. */
  List<PendingProposal> waiting() {
    return proposals.stream().filter(this::isAwaitedBy).toList();
  }

  /** Returns whether the batch waits to be sent to a leader, for the first time or again. */
  boolean isWaitingForLeader() {
    return state == State.WAITING_FOR_LEADER;
  }

  /** Starts an attempt. The first one fixes the entry's content and its time. */
  Attempt startAttempt(String leader, long timeMillis, long nowNanos) {
    if (entry == null) {
      sentNanos = nowNanos;
      List<ByteString> commands = takeEncoded();
      entry = Suppliers.memoize(() -> EntryCodec.encode(id, timeMillis, commands));
    }
    state = State.SENDING;
    target = leader;
    long timeoutNanos = 0;
    for (PendingProposal proposal : proposals) {
      timeoutNanos = Math.max(timeoutNanos, proposal.deadlineNanos - nowNanos);
    }
    return new Attempt(id, ++attempts, leader, entry, maybeAppended, timeoutNanos);
  }

  private List<ByteString> takeEncoded() {
    List<ByteString> encoded = new ArrayList<>(proposals.size());
    for (PendingProposal proposal : proposals) {
      encoded.add(proposal.encoded);
      proposal.encoded = ByteString.EMPTY;
    }
    return encoded;
  }

  boolean awaitsResponseTo(int attempt) {
    return state == State.SENDING && attempts == attempt;
  }

  /** Records the response to the latest attempt. */
  void onSubmitResult(SubmitResult result) {
    maybeAppended |= result != SubmitResult.REJECTED;
    state = result == SubmitResult.APPLIED ? State.APPLIED_ON_LEADER : State.WAITING_FOR_LEADER;
  }

  /** Gives up an attempt that went to another leader, which may never respond. */
  void abandonAttemptUnlessSentTo(String leader) {
    if (state == State.SENDING && !leader.equals(target)) {
      onSubmitResult(SubmitResult.UNKNOWN);
    }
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
    if (!results.contains(OVER_BUDGET)) {
      return List.of();
    }
    List<PendingProposal> overBudget = new ArrayList<>();
    for (int i = 0; i < proposals.size(); i++) {
      PendingProposal proposal = proposals.get(i);
      if (isAwaitedBy(proposal) && results.get(i).equals(OVER_BUDGET)) {
        proposal.batch = null;
        overBudget.add(proposal);
      }
    }
    overBudget.forEach(proposal -> proposal.maxBatchCommands = (overBudget.size() + 1) / 2);
    return overBudget;
  }

  /** Returns whether giving up one proposal would keep its command out of every log. */
  boolean canWithdraw() {
    return entry == null || (isWaitingForLeader() && !maybeAppended && waiters == 1);
  }

  /** Records that a caller stops waiting, as on a timeout, and returns the result for it. */
  ProposalResult abandon(PendingProposal proposal, EtcdError error) {
    boolean withdrawn = canWithdraw();
    if (entry == null) {
      proposals.remove(proposal);
    }
    waiters--;
    return withdrawn ? new ProposalResult.NotStarted(error) : new ProposalResult.Unknown(error);
  }
}
