package io.tidemark.raftcore.propose;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.ProposalDeduplicator;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coalesces commands into entries, gets each entry applied once, and completes the callers from
 * this member's own apply.
 *
 * <p>An idle proposer sends at once; while entries are in flight, the next one fills ({@link
 * BatchingPolicy}). An entry whose attempt failed, or whose leader was lost, is sent again when
 * there is a leader: the state machine tells a second copy by its {@link ProposalDeduplicator},
 * which this proposer never outruns. Every command ends at its deadline: "not started" if it can't
 * be in any log, else "unknown". A command that was rejected only because of the others in its
 * entry is proposed again.
 *
 * <p>Queue bound: bytes; policy: refuse with "too many requests". Thread-safe; {@link #propose}
 * doesn't block. Callers' futures complete in apply order on each executor: the one that they name,
 * or the completion executor.
 */
public final class Proposer {
  private static final Logger LOG = LoggerFactory.getLogger(Proposer.class);

  private final long memberId;
  private final long incarnation;
  private final RaftLimits limits;
  private final long entryBytes;
  private final ProposalTransport route;
  private final Executor completions;
  private final WriteMetrics metrics;
  private final ProposalCompleter settlement;
  private final Consumer<Throwable> fault;
  private final Thread thread;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition work = lock.newCondition();

  @GuardedBy("lock")
  private final ProposalQueue backlog = new ProposalQueue();

  @GuardedBy("lock")
  private final ProposalDeadlines deadlines;

  @GuardedBy("lock")
  private final Deque<ProposalBatch> sendable = new ArrayDeque<>();

  @GuardedBy("lock")
  private final InFlightBatches inFlight = new InFlightBatches();

  @GuardedBy("lock")
  private final BatchingPolicy pipeline;

  /** Whether the thread will look again by itself. */
  @GuardedBy("lock")
  private boolean gathering;

  @GuardedBy("lock")
  private long nextSequence = 1;

  @GuardedBy("lock")
  private boolean closed;

  @GuardedBy("lock")
  private boolean stopped;

  /**
   * A proposer that isn't started yet.
   *
   * @param name the member's name, for the thread
   * @param run this run of the member: its id and incarnation; the sequence is ignored
   * @param entryBytes the largest entry that a leader takes
   * @param fault hears of what ended the thread; commands are taken, but never sent after it
   */
  public Proposer(
      String name,
      BatchId run,
      RaftLimits limits,
      long entryBytes,
      Duration timeout,
      ProposalTransport route,
      Executor completions,
      WriteMetrics metrics,
      Consumer<Throwable> fault) {
    this.memberId = run.memberId();
    this.incarnation = run.incarnation();
    this.limits = limits;
    this.entryBytes = entryBytes;
    this.deadlines = new ProposalDeadlines(timeout);
    this.pipeline = new BatchingPolicy(limits, backlog, inFlight);
    this.route = route;
    this.completions = completions;
    this.metrics = metrics;
    this.settlement = new ProposalCompleter(completions, metrics);
    this.fault = fault;
    this.thread = new Thread(this::run, "tidemark-" + name + "-propose");
    this.thread.setDaemon(true);
  }

  /** Starts the thread. */
  public void start() {
    thread.start();
  }

  /** Takes a command. The future never completes exceptionally. */
  public CompletableFuture<ProposalResult> propose(ByteString encoded) {
    return propose(encoded, completions);
  }

  /** As above; if the command is applied, the future completes on the thread of {@code caller}. */
  public CompletableFuture<ProposalResult> propose(ByteString encoded, Executor caller) {
    lock.lock();
    try {
      if (closed) {
        return refused(EtcdError.STOPPED);
      }
      if (EntryCodec.overheadBytes() + encoded.size() > entryBytes) {
        return refused(EtcdError.REQUEST_TOO_LARGE);
      }
      if (backlog.bytes() + encoded.size() > limits.queueBytes()) {
        return refused(EtcdError.TOO_MANY_REQUESTS);
      }
      PendingProposal pending = deadlines.begin(encoded, caller);
      backlog.add(pending);
      wake();
      return pending.future;
    } finally {
      lock.unlock();
    }
  }

  /** What it has now. */
  public ProposerStats waiting() {
    lock.lock();
    try {
      return new ProposerStats(backlog.size() + inFlight.commands(), backlog.bytes());
    } finally {
      lock.unlock();
    }
  }

  /**
   * An entry was applied here. Thread: apply.
   *
   * @param beganNanos when applying it began, on the clock of {@link System#nanoTime}
   * @param endedNanos when it was over
   */
  public void onApplied(AppliedEntry entry, long beganNanos, long endedNanos) {
    BatchId id = entry.id();
    if (id.memberId() != memberId || id.incarnation() != incarnation) {
      return;
    }
    ProposalBatch batch;
    lock.lock();
    try {
      batch = inFlight.get(id.sequence());
      if (batch == null) {
        return;
      }
      pipeline.applied(batch, endedNanos);
      backlog.requeue(batch.takeDisplaced(entry.results()));
      end(batch);
    } finally {
      lock.unlock();
    }
    settlement.settle(
        batch, entry.results(), new ProposalTimestamps(batch.sentNanos, beganNanos, endedNanos));
  }

  /**
   * The store was replaced by a snapshot: what is inside, nobody will see applied. The rest is
   * still on its way. Thread: apply.
   *
   * @param remembered what the restored store knows of a batch
   */
  public void onRestored(Function<BatchId, Optional<List<CommandResult>>> remembered) {
    List<ProposalBatch> all;
    lock.lock();
    try {
      all = List.copyOf(inFlight.all());
    } finally {
      lock.unlock();
    }
    for (ProposalBatch batch : all) {
      remembered
          .apply(new BatchId(memberId, incarnation, batch.sequence))
          .ifPresent(
              outcomes -> {
                lock.lock();
                try {
                  backlog.requeue(batch.takeDisplaced(outcomes));
                  end(batch);
                } finally {
                  lock.unlock();
                }
                long now = System.nanoTime();
                settlement.settle(
                    batch, outcomes, new ProposalTimestamps(batch.sentNanos, now, now));
              });
    }
  }

  /** A leader came, went or became ready: what is parked may have a way now. */
  public void onLeaderEvent() {
    String leader = route.leader();
    lock.lock();
    try {
      for (ProposalBatch batch : inFlight.all()) {
        if (batch.state == ProposalBatch.State.PARKED) {
          if (leader != null && !sendable.contains(batch)) {
            sendable.add(batch);
          }
        } else if (batch.state == ProposalBatch.State.SENDING
            && leader != null
            && !leader.equals(batch.target)) {
          // The old leader may never answer.
          batch.doubt();
          sendable.add(batch);
        }
      }
      work.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Called several times a second: ends what is overdue and tries again what was refused. */
  public void tick() {
    DeferredCompletions ended = new DeferredCompletions();
    long now = System.nanoTime();
    lock.lock();
    try {
      for (PendingProposal overdue : deadlines.takeOverdue(now)) {
        expire(overdue, ended, EtcdError.TIMEOUT);
      }
    } finally {
      lock.unlock();
    }
    ended.run(completions);
    onLeaderEvent();
  }

  /** From now on commands are refused; those on their way go on. */
  public void close() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
  }

  /** Ends everything that still waits, and the thread. */
  public void stop() {
    DeferredCompletions ended = new DeferredCompletions();
    lock.lock();
    try {
      closed = true;
      stopped = true;
      for (PendingProposal pending : deadlines.takeAll()) {
        expire(pending, ended, EtcdError.STOPPED);
      }
      work.signalAll();
    } finally {
      lock.unlock();
    }
    ended.run(completions);
  }

  private void run() {
    try {
      while (true) {
        ProposalBatch batch;
        lock.lock();
        try {
          for (batch = next(); batch == null; batch = next()) {
            if (stopped) {
              return;
            }
            rest();
          }
        } finally {
          lock.unlock();
        }
        send(batch);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      fault.accept(e);
    }
  }

  @GuardedBy("lock")
  private @Nullable ProposalBatch next() {
    for (ProposalBatch batch = sendable.poll(); batch != null; batch = sendable.poll()) {
      if (batch.state == ProposalBatch.State.PARKED) {
        return batch;
      }
    }
    return pipeline.untilNext(nextSequence) == 0 ? form() : null;
  }

  /** Blocks until there may be something to send. */
  @GuardedBy("lock")
  private void rest() throws InterruptedException {
    long nanos = pipeline.untilNext(nextSequence);
    if (nanos == BatchingPolicy.LATER) {
      work.await();
      return;
    }
    gathering = true;
    try {
      long unused = work.awaitNanos(nanos);
    } finally {
      gathering = false;
    }
  }

  /** Has the thread look for the next entry, if there will be one and it doesn't do so anyway. */
  @GuardedBy("lock")
  private void wake() {
    long nanos = pipeline.untilNext(nextSequence);
    if (nanos == 0 || (nanos != BatchingPolicy.LATER && !gathering)) {
      work.signal();
    }
  }

  @GuardedBy("lock")
  private ProposalBatch form() {
    long overhead = EntryCodec.overheadBytes();
    List<PendingProposal> commands = backlog.take(limits.batchBytes() - overhead);
    long bytes = overhead + commands.stream().mapToLong(c -> c.size).sum();
    ProposalBatch batch = new ProposalBatch(nextSequence++, commands, bytes);
    commands.forEach(c -> c.batch = batch);
    inFlight.add(batch);
    return batch;
  }

  private void send(ProposalBatch batch) {
    String leader = route.leader();
    if (leader == null) {
      return; // parked until a leader event
    }
    ByteString entry = encode(batch);
    long now = System.nanoTime();
    int attempt;
    lock.lock();
    try {
      if (batch.state != ProposalBatch.State.PARKED) {
        return;
      }
      if (batch.sentNanos == 0) {
        batch.sentNanos = now;
        metrics.sent(batch.commands.size(), now - deadlines.begun(batch.commands.get(0)));
      }
      batch.state = ProposalBatch.State.SENDING;
      batch.target = leader;
      batch.entry = entry;
      attempt = ++batch.attempt;
    } finally {
      lock.unlock();
    }
    long left = batch.commands.get(batch.commands.size() - 1).deadlineNanos - now;
    Futures.logFailure(
        send(leader, entry, left).thenAccept(result -> onAnswer(batch, attempt, result)));
  }

  /** What is thrown on the way, for want of memory say, may come before or after the sending. */
  private CompletableFuture<SubmitResult> send(String leader, ByteString entry, long timeoutNanos) {
    try {
      return route.send(leader, entry, timeoutNanos);
    } catch (RuntimeException | Error e) {
      LOG.atWarn()
          .addKeyValue("leader-member-id", leader)
          .setCause(e)
          .log("failed to send a proposal to the leader");
      return CompletableFuture.completedFuture(SubmitResult.UNKNOWN);
    }
  }

  /** Only the proposer thread encodes, so the commands' bytes are still there or the entry is. */
  private ByteString encode(ProposalBatch batch) {
    List<ByteString> encoded;
    lock.lock();
    try {
      if (batch.entry != null) {
        return batch.entry;
      }
      encoded = batch.seal();
    } finally {
      lock.unlock();
    }
    return EntryCodec.encode(new BatchId(memberId, incarnation, batch.sequence), encoded);
  }

  private void onAnswer(ProposalBatch batch, int attempt, SubmitResult result) {
    lock.lock();
    try {
      batch.answered(attempt, result);
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void end(ProposalBatch batch) {
    inFlight.remove(batch);
    batch.state = ProposalBatch.State.OVER;
    batch.entry = null;
    for (PendingProposal pending : batch.commands) {
      pending.settled |= pending.batch == batch; // unless it was requeued
    }
    wake();
  }

  @GuardedBy("lock")
  private void expire(PendingProposal pending, DeferredCompletions ended, EtcdError error) {
    metrics.commandFailed();
    pending.settled = true;
    ProposalBatch batch = pending.batch;
    if (batch == null) {
      backlog.remove(pending);
      ended.add(pending, new ProposalResult.NotStarted(error));
      return;
    }
    ended.add(pending, batch.giveUp(pending, error));
    if (batch.waiting == 0) {
      end(batch);
    }
  }

  private CompletableFuture<ProposalResult> refused(EtcdError error) {
    metrics.commandFailed();
    return CompletableFuture.completedFuture(new ProposalResult.NotStarted(error));
  }
}
