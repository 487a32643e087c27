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
  private final long maxEntryBytes;
  private final ProposalTransport transport;
  private final Executor completionExecutor;
  private final WriteMetrics metrics;
  private final ProposalCompleter completer;
  private final Consumer<Throwable> errorHandler;
  private final Thread thread;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition workAvailable = lock.newCondition();

  @GuardedBy("lock")
  private final ProposalQueue queue = new ProposalQueue();

  @GuardedBy("lock")
  private final ProposalDeadlines deadlines;

  @GuardedBy("lock")
  private final Deque<ProposalBatch> sendable = new ArrayDeque<>();

  @GuardedBy("lock")
  private final InFlightBatches inFlight = new InFlightBatches();

  @GuardedBy("lock")
  private final BatchingPolicy batchingPolicy;

  /** Whether the thread will look again by itself. */
  @GuardedBy("lock")
  private boolean lingering;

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
   * @param incarnationId this run of the member: its id and incarnation; the sequence is ignored
   * @param maxEntryBytes the largest entry that a leader takes
   * @param errorHandler hears of what ended the thread; commands are taken, but never sent after it
   */
  public Proposer(
      String name,
      BatchId incarnationId,
      RaftLimits limits,
      long maxEntryBytes,
      Duration timeout,
      ProposalTransport transport,
      Executor completionExecutor,
      WriteMetrics metrics,
      Consumer<Throwable> errorHandler) {
    this.memberId = incarnationId.memberId();
    this.incarnation = incarnationId.incarnation();
    this.limits = limits;
    this.maxEntryBytes = maxEntryBytes;
    this.deadlines = new ProposalDeadlines(timeout);
    this.batchingPolicy = new BatchingPolicy(limits, queue, inFlight);
    this.transport = transport;
    this.completionExecutor = completionExecutor;
    this.metrics = metrics;
    this.completer = new ProposalCompleter(completionExecutor, metrics);
    this.errorHandler = errorHandler;
    this.thread = new Thread(this::run, "tidemark-" + name + "-propose");
    this.thread.setDaemon(true);
  }

  /** Starts the thread. */
  public void start() {
    thread.start();
  }

  /** Takes a command. The future never completes exceptionally. */
  public CompletableFuture<ProposalResult> propose(ByteString encoded) {
    return propose(encoded, completionExecutor);
  }

  /**
   * As above; if the command is applied, the future completes on the thread of {@code
   * callbackExecutor}.
   */
  public CompletableFuture<ProposalResult> propose(ByteString encoded, Executor callbackExecutor) {
    lock.lock();
    try {
      if (closed) {
        return reject(EtcdError.STOPPED);
      }
      if (EntryCodec.overheadBytes() + encoded.size() > maxEntryBytes) {
        return reject(EtcdError.REQUEST_TOO_LARGE);
      }
      if (queue.bytes() + encoded.size() > limits.queueBytes()) {
        return reject(EtcdError.TOO_MANY_REQUESTS);
      }
      PendingProposal proposal = deadlines.register(encoded, callbackExecutor);
      queue.add(proposal);
      signalIfReady();
      return proposal.future;
    } finally {
      lock.unlock();
    }
  }

  /** What it has now. */
  public ProposerStats stats() {
    lock.lock();
    try {
      return new ProposerStats(queue.size() + inFlight.commandCount(), queue.bytes());
    } finally {
      lock.unlock();
    }
  }

  /**
   * An entry was applied here. Thread: apply.
   *
   * @param startNanos when applying it began, on the clock of {@link System#nanoTime}
   * @param endNanos when it was over
   */
  public void onApplied(AppliedEntry entry, long startNanos, long endNanos) {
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
      batchingPolicy.onApplied(batch, endNanos);
      queue.requeue(batch.takeOverBudget(entry.results()));
      finishBatch(batch);
    } finally {
      lock.unlock();
    }
    completer.complete(
        batch, entry.results(), new ProposalTimestamps(batch.sentNanos, startNanos, endNanos));
  }

  /**
   * The store was replaced by a snapshot: what is inside, nobody will see applied. The rest is
   * still on its way. Thread: apply.
   *
   * @param storedResults what the restored store knows of a batch
   */
  public void onRestored(Function<BatchId, Optional<List<CommandResult>>> storedResults) {
    List<ProposalBatch> all;
    lock.lock();
    try {
      all = List.copyOf(inFlight.all());
    } finally {
      lock.unlock();
    }
    for (ProposalBatch batch : all) {
      storedResults
          .apply(new BatchId(memberId, incarnation, batch.sequence))
          .ifPresent(
              results -> {
                lock.lock();
                try {
                  queue.requeue(batch.takeOverBudget(results));
                  finishBatch(batch);
                } finally {
                  lock.unlock();
                }
                long now = System.nanoTime();
                completer.complete(
                    batch, results, new ProposalTimestamps(batch.sentNanos, now, now));
              });
    }
  }

  /** A leader came, went or became ready: what is parked may have a way now. */
  public void onLeaderEvent() {
    String leader = transport.leader();
    lock.lock();
    try {
      for (ProposalBatch batch : inFlight.all()) {
        if (batch.state == ProposalBatch.State.WAITING_FOR_LEADER) {
          if (leader != null && !sendable.contains(batch)) {
            sendable.add(batch);
          }
        } else if (batch.state == ProposalBatch.State.SENDING
            && leader != null
            && !leader.equals(batch.target)) {
          // The old leader may never answer.
          batch.markMaybeAppended();
          sendable.add(batch);
        }
      }
      workAvailable.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Called several times a second: ends what is overdue and tries again what was refused. */
  public void tick() {
    DeferredCompletions completions = new DeferredCompletions();
    long now = System.nanoTime();
    lock.lock();
    try {
      for (PendingProposal expired : deadlines.takeExpired(now)) {
        expire(expired, completions, EtcdError.TIMEOUT);
      }
    } finally {
      lock.unlock();
    }
    completions.run(completionExecutor);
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
    DeferredCompletions completions = new DeferredCompletions();
    lock.lock();
    try {
      closed = true;
      stopped = true;
      for (PendingProposal proposal : deadlines.takeAll()) {
        expire(proposal, completions, EtcdError.STOPPED);
      }
      workAvailable.signalAll();
    } finally {
      lock.unlock();
    }
    completions.run(completionExecutor);
  }

  private void run() {
    try {
      while (true) {
        ProposalBatch batch;
        lock.lock();
        try {
          for (batch = nextBatch(); batch == null; batch = nextBatch()) {
            if (stopped) {
              return;
            }
            awaitWork();
          }
        } finally {
          lock.unlock();
        }
        send(batch);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      errorHandler.accept(e);
    }
  }

  @GuardedBy("lock")
  private @Nullable ProposalBatch nextBatch() {
    for (ProposalBatch batch = sendable.poll(); batch != null; batch = sendable.poll()) {
      if (batch.state == ProposalBatch.State.WAITING_FOR_LEADER) {
        return batch;
      }
    }
    return batchingPolicy.nanosUntilNextBatch(nextSequence) == 0 ? formBatch() : null;
  }

  /** Blocks until there may be something to send. */
  @GuardedBy("lock")
  private void awaitWork() throws InterruptedException {
    long nanos = batchingPolicy.nanosUntilNextBatch(nextSequence);
    if (nanos == BatchingPolicy.BLOCKED) {
      workAvailable.await();
      return;
    }
    lingering = true;
    try {
      long unused = workAvailable.awaitNanos(nanos);
    } finally {
      lingering = false;
    }
  }

  /** Has the thread look for the next entry, if there will be one and it doesn't do so anyway. */
  @GuardedBy("lock")
  private void signalIfReady() {
    long nanos = batchingPolicy.nanosUntilNextBatch(nextSequence);
    if (nanos == 0 || (nanos != BatchingPolicy.BLOCKED && !lingering)) {
      workAvailable.signal();
    }
  }

  @GuardedBy("lock")
  private ProposalBatch formBatch() {
    long overhead = EntryCodec.overheadBytes();
    List<PendingProposal> proposals = queue.take(limits.batchBytes() - overhead);
    long bytes = overhead + proposals.stream().mapToLong(c -> c.size).sum();
    ProposalBatch batch = new ProposalBatch(nextSequence++, proposals, bytes);
    proposals.forEach(c -> c.batch = batch);
    inFlight.add(batch);
    return batch;
  }

  private void send(ProposalBatch batch) {
    String leader = transport.leader();
    if (leader == null) {
      return; // parked until a leader event
    }
    ByteString entry = encode(batch);
    long now = System.nanoTime();
    int attempt;
    lock.lock();
    try {
      if (batch.state != ProposalBatch.State.WAITING_FOR_LEADER) {
        return;
      }
      if (batch.sentNanos == 0) {
        batch.sentNanos = now;
        metrics.recordSent(
            batch.proposals.size(), now - deadlines.startNanos(batch.proposals.get(0)));
      }
      batch.state = ProposalBatch.State.SENDING;
      batch.target = leader;
      batch.entry = entry;
      attempt = ++batch.attempt;
    } finally {
      lock.unlock();
    }
    long timeoutNanos = batch.proposals.get(batch.proposals.size() - 1).deadlineNanos - now;
    Futures.logFailure(
        send(leader, entry, timeoutNanos)
            .thenAccept(result -> onSubmitResult(batch, attempt, result)));
  }

  /** What is thrown on the way, for want of memory say, may come before or after the sending. */
  private CompletableFuture<SubmitResult> send(String leader, ByteString entry, long timeoutNanos) {
    try {
      return transport.send(leader, entry, timeoutNanos);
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

  private void onSubmitResult(ProposalBatch batch, int attempt, SubmitResult result) {
    lock.lock();
    try {
      batch.onSubmitResult(attempt, result);
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void finishBatch(ProposalBatch batch) {
    inFlight.remove(batch);
    batch.state = ProposalBatch.State.FINISHED;
    batch.entry = null;
    for (PendingProposal proposal : batch.proposals) {
      proposal.done |= proposal.batch == batch; // unless it was requeued
    }
    signalIfReady();
  }

  @GuardedBy("lock")
  private void expire(PendingProposal proposal, DeferredCompletions completions, EtcdError error) {
    metrics.recordFailedProposal();
    proposal.done = true;
    ProposalBatch batch = proposal.batch;
    if (batch == null) {
      queue.remove(proposal);
      completions.add(proposal, new ProposalResult.NotStarted(error));
      return;
    }
    completions.add(proposal, batch.abandon(proposal, error));
    if (batch.waiters == 0) {
      finishBatch(batch);
    }
  }

  private CompletableFuture<ProposalResult> reject(EtcdError error) {
    metrics.recordFailedProposal();
    return CompletableFuture.completedFuture(new ProposalResult.NotStarted(error));
  }
}
