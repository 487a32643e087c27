package io.tidemark.member.propose;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.member.propose.ProposerAction.Complete;
import io.tidemark.member.propose.ProposerAction.Fail;
import io.tidemark.member.propose.ProposerAction.Reject;
import io.tidemark.member.propose.ProposerAction.Send;
import io.tidemark.member.propose.ProposerAction.Tick;
import io.tidemark.member.propose.ProposerAction.Wake;
import io.tidemark.member.propose.ProposerAction.WakeOn;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.ProposalDeduplicator;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides how commands become Raft entries: it batches them, has each entry sent until it has been
 * applied, and gives each caller an honest result. Like {@code Election}, it takes events and
 * returns actions, and has no thread, lock or clock; {@link ProposerDriver} gives it those. All
 * times are nanoseconds on one monotonic clock.
 *
 * <p>While entries are in flight, the next batch fills up (see {@link BatchingPolicy}). After a
 * failed attempt or a leader change, an entry is sent again as soon as there is a leader. The state
 * machine's {@link ProposalDeduplicator} discards duplicates, and the proposer limits the sequence
 * numbers in flight to the range that it remembers. A command that times out is {@code NotStarted}
 * if it cannot be in any log, and {@code Unknown} otherwise. A command that was rejected only
 * because its entry exceeded the limit on apply work ({@code ApplyBudget}) is proposed again.
 *
 * <p>The queue is fair among clients by size and apply time. It rejects nothing: a waiting command
 * belongs to its call, and the memory for open calls is bounded. While RocksDB is behind, the
 * {@link WriteThrottle} delays key writes, and other commands overtake them.
 */
final class Proposer {
  /** While responses of this size wait for their callers' threads, no batch is formed. */
  private static final int LARGE_RESPONSES_BYTES = 4 << 20;

  private final ProposerConfig config;
  private final ApplyState applyState;
  private final ProposalQueue queue = new ProposalQueue();
  private final InFlightBatches inFlight = new InFlightBatches();
  private final SequencedSet<ProposalBatch> retries = new LinkedHashSet<>();
  private final ProposalDeadlines deadlines;
  private final WriteThrottle throttle;
  private final Linger linger = new Linger();
  private final BatchingPolicy batchingPolicy;

  /** The actions of the current event. */
  private final List<ProposerAction> actions = new ArrayList<>();

  private long nextSequence = 1;

  /** The applied entries whose large responses have not reached their callers yet. */
  private int undeliveredEntries;

  /** Whether an entry is being sent. One is at a time, which keeps them in order. */
  private boolean sending;

  private boolean wakeRequested;
  private long wakeAtNanos;
  private boolean tickRequested;
  private boolean closed;

  Proposer(ProposerConfig config, ApplyState applyState, long now) {
    this.config = config;
    this.applyState = applyState;
    this.deadlines = new ProposalDeadlines(config.timeout(), now);
    this.throttle = new WriteThrottle(now);
    this.batchingPolicy =
        new BatchingPolicy(config, queue, inFlight, throttle, linger, applyState.hasBacklog());
  }

  /** A caller proposes a command. */
  List<ProposerAction> propose(PendingProposal proposal, long now) {
    EtcdError error = checkAdmissible(proposal);
    if (error != null) {
      proposal.result = new ProposalResult.NotStarted(error);
      return List.of(new Reject(proposal));
    }
    throttle.setPressure(applyState.compactionPressure().getAsDouble());
    proposal.onAccepted(throttle.isActive(), queue.bytes() >= config.batchBytes());
    deadlines.register(proposal, now);
    queue.add(proposal);
    if (queue.size() == 1 && inFlight.count() == 0) {
      actions.add(new WakeOn(proposal.callbackExecutor));
      return takeActions();
    }
    return endEvent(now);
  }

  private @Nullable EtcdError checkAdmissible(PendingProposal proposal) {
    if (closed) {
      return EtcdError.STOPPED;
    }
    if (EntryCodec.overheadBytes() + proposal.size > config.maxEntryBytes()) {
      return EtcdError.REQUEST_TOO_LARGE;
    }
    return applyState.featureLevel().get().allows(proposal.kind) ? null : EtcdError.NOT_CAPABLE;
  }

  /**
   * An entry may be due. A call that was not asked for does no harm.
   *
   * @param timeMillis the time for a new entry, in milliseconds since the epoch
   */
  List<ProposerAction> onWake(@Nullable String leader, long timeMillis, long now) {
    wakeRequested = false;
    if (nanosUntilNextSend(now) == 0) {
      ProposalBatch batch = retries.isEmpty() ? formBatch(now) : retries.removeFirst();
      if (batch != null && !config.isBatching() && batch.proposals.getFirst().scope.isClosed()) {
        giveUp(batch.waiting(), _ -> EtcdError.CANCELED);
      } else if (batch != null && leader != null) { // otherwise it waits for a leader event or tick
        sending = true;
        Attempt attempt = batch.startAttempt(leader, timeMillis, now);
        actions.add(
            new Send(attempt, batch.proposals.size(), now - batch.proposals.getFirst().startNanos));
      }
    }
    return endEvent(now);
  }

  private @Nullable ProposalBatch formBatch(long now) {
    long overhead = EntryCodec.overheadBytes();
    List<PendingProposal> cancelled = new ArrayList<>();
    List<PendingProposal> proposals =
        queue.take(
            config.batchBytes() - overhead,
            BatchingPolicy.BATCH_APPLY_NANOS,
            throttle.nanosUntilNextBatch(now) > 0,
            cancelled);
    cancelled.forEach(
        proposal -> finish(proposal, new ProposalResult.NotStarted(EtcdError.TIMEOUT)));
    fail(cancelled);
    if (proposals.isEmpty()) {
      return null;
    }
    proposals.forEach(deadlines::extend);
    BatchId incarnation = config.incarnationId();
    BatchId id = new BatchId(incarnation.memberId(), incarnation.incarnation(), nextSequence++);
    long bytes = overhead + proposals.stream().mapToLong(proposal -> proposal.size).sum();
    ProposalBatch batch = new ProposalBatch(id, proposals, bytes, queue.estimateNanos(proposals));
    batch.leftCommandsQueued = queue.size() > 0;
    inFlight.add(batch);
    if (!proposals.getLast().bypassesThrottle) {
      throttle.onBatchFormed(bytes, now);
    }
    return batch;
  }

  /** The transport has taken the entry of the last {@link Send}. */
  List<ProposerAction> onSent(long now) {
    sending = false;
    return endEvent(now);
  }

  /** An attempt has ended. Only the latest one of an entry counts. */
  List<ProposerAction> onResponse(BatchId id, int attempt, Attempt.Result result, long now) {
    ProposalBatch batch = inFlight.get(id.sequence());
    if (batch != null && batch.awaitsResponseTo(attempt)) {
      switch (result) {
        case Attempt.Submitted(SubmitResult submitted) -> batch.onSubmitResult(submitted);
        case Attempt.Decided(CommandResult decided) -> complete(batch, List.of(decided), now, now);
        case Attempt.GivenUp(EtcdError error) -> {
          batch.onSubmitResult(SubmitResult.REJECTED);
          giveUp(batch.waiting(), _ -> error);
        }
      }
    }
    return endEvent(now);
  }

  /** Returns whether this proposer has built an entry. Thread-safe. */
  boolean isOwn(BatchId id) {
    return id.memberId() == config.incarnationId().memberId()
        && id.incarnation() == config.incarnationId().incarnation();
  }

  /**
   * This member has applied one of the proposer's {@linkplain #isOwn own} entries.
   *
   * @param results one per command, or empty if they are unknown
   */
  List<ProposerAction> onApplied(
      BatchId id, List<CommandResult> results, long startNanos, long now) {
    ProposalBatch batch = inFlight.get(id.sequence());
    if (batch != null) {
      queue.onApplied(batch.proposals, results, now - startNanos);
      deadlines.onApplied(batch, now);
      complete(batch, results, startNanos, now);
    }
    return endEvent(now);
  }

  /** Returns the entries whose results are awaited. */
  List<BatchId> inFlightIds() {
    return inFlight.all().stream().map(batch -> batch.id).toList();
  }

  /** This member has installed a snapshot that contains an entry, and will never apply it. */
  List<ProposerAction> onRestored(BatchId id, List<CommandResult> results, long now) {
    ProposalBatch batch = inFlight.get(id.sequence());
    if (batch != null) {
      complete(batch, results, now, now);
    }
    return endEvent(now);
  }

  private void complete(
      ProposalBatch batch, List<CommandResult> results, long startNanos, long now) {
    queue.requeue(batch.takeOverBudget(results));
    ProposalTimestamps timestamps = new ProposalTimestamps(batch.sentNanos, startNanos, now);
    List<PendingProposal> completed = new ArrayList<>(batch.proposals.size());
    long responseBytes = 0;
    for (int i = 0; i < batch.proposals.size(); i++) {
      PendingProposal proposal = batch.proposals.get(i);
      if (!batch.isAwaitedBy(proposal)) {
        continue;
      }
      completed.add(proposal);
      if (results.isEmpty()) {
        finish(proposal, new ProposalResult.Unknown(EtcdError.TIMEOUT));
        continue;
      }
      finish(proposal, new ProposalResult.Applied(results.get(i), timestamps));
      if (results.get(i) instanceof CommandResult.Success success) {
        responseBytes += success.response().size();
      }
    }
    remove(batch);
    boolean large = responseBytes >= LARGE_RESPONSES_BYTES;
    undeliveredEntries += large ? 1 : 0;
    actions.add(new Complete(completed, timestamps, large));
  }

  /** The callbacks of a {@link Complete} have run. */
  List<ProposerAction> onDelivered(Complete completed, long now) {
    undeliveredEntries -= completed.large() ? 1 : 0;
    linger.record(now - completed.timestamps().applyStartNanos());
    return endEvent(now);
  }

  /** The leader has changed or become ready. Entries that it may not have are sent again. */
  List<ProposerAction> onLeaderEvent(@Nullable String leader, long now) {
    if (leader != null) {
      for (ProposalBatch batch : inFlight.all()) {
        batch.abandonAttemptUnlessSentTo(leader);
        if (batch.isWaitingForLeader()) {
          retries.add(batch);
        }
      }
    }
    return endEvent(now);
  }

  /** Fails the proposals that have timed out or been cancelled, and retries rejected entries. */
  List<ProposerAction> tick(@Nullable String leader, long now) {
    tickRequested = false;
    giveUp(
        deadlines.expired(now),
        proposal -> proposal.deadlineNanos - now <= 0 ? EtcdError.TIMEOUT : EtcdError.CANCELED);
    throttle.setPressure(applyState.compactionPressure().getAsDouble());
    return onLeaderEvent(leader, now);
  }

  /** Rejects new proposals. Those already accepted continue. */
  void close() {
    closed = true;
  }

  /** Rejects new proposals, and fails the pending ones. */
  List<ProposerAction> stop() {
    close();
    giveUp(deadlines.all(), _ -> EtcdError.STOPPED);
    return takeActions();
  }

  ProposerStats stats() {
    return new ProposerStats(queue.size() + inFlight.commandCount(), queue.bytes());
  }

  private void giveUp(List<PendingProposal> proposals, Function<PendingProposal, EtcdError> error) {
    for (PendingProposal proposal : proposals) {
      ProposalBatch batch = proposal.batch;
      if (batch == null) {
        queue.remove(proposal);
        finish(proposal, new ProposalResult.NotStarted(error.apply(proposal)));
      } else {
        finish(proposal, batch.abandon(proposal, error.apply(proposal)));
        if (batch.waiters == 0) {
          remove(batch);
        }
      }
    }
    fail(proposals);
  }

  private void fail(List<PendingProposal> proposals) {
    if (!proposals.isEmpty()) {
      actions.add(new Fail(proposals));
    }
  }

  private void finish(PendingProposal proposal, ProposalResult result) {
    proposal.finish(result);
    deadlines.remove(proposal);
  }

  private void remove(ProposalBatch batch) {
    inFlight.remove(batch);
    retries.remove(batch);
  }

  private long nanosUntilNextSend(long now) {
    if (sending) {
      return BatchingPolicy.BLOCKED;
    }
    if (!retries.isEmpty()) {
      return 0;
    }
    return undeliveredEntries > 0
        ? BatchingPolicy.BLOCKED
        : batchingPolicy.nanosUntilNextBatch(nextSequence, now);
  }

  /** Asks to be woken when the next entry is due, unless an earlier request will do. */
  private List<ProposerAction> endEvent(long now) {
    long nanos = nanosUntilNextSend(now);
    if (nanos != BatchingPolicy.BLOCKED && (!wakeRequested || now + nanos - wakeAtNanos < 0)) {
      wakeRequested = true;
      wakeAtNanos = now + nanos;
      actions.add(new Wake(nanos));
    }
    return takeActions();
  }

  private List<ProposerAction> takeActions() {
    if (!tickRequested && !deadlines.isEmpty()) {
      tickRequested = true;
      actions.add(new Tick());
    }
    List<ProposerAction> taken = List.copyOf(actions);
    actions.clear();
    return taken;
  }
}
