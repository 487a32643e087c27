package io.tidemark.member.propose;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.StepoutClock;
import io.tidemark.common.flow.Flow;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.ProposalDeduplicator;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches commands into Raft entries, submits each entry until it has been applied exactly once,
 * and completes the callers' futures from this member's own apply.
 *
 * <p>A caller that finds the proposer idle sends its command itself, in a task on its executor.
 * While entries are in flight, the next batch fills up (see {@link BatchingPolicy}), and the
 * proposer thread sends it. After a failed attempt or a leader change, an entry is resent as soon
 * as there is a leader. The state machine's {@link ProposalDeduplicator} discards duplicates, and
 * the proposer limits the sequence numbers in flight to the range that it remembers. A command that
 * times out completes as {@code NotStarted} if it cannot be in any log, and as {@code Unknown}
 * otherwise. A command that was rejected only because its entry exceeded the limit on apply work
 * ({@code ApplyBudget}) is proposed again.
 *
 * <p>The queue is fair among clients by size and apply time. It rejects nothing: a waiting command
 * belongs to its call, and the memory for open calls is bounded. While RocksDB is behind, the
 * {@link WriteThrottle} delays key writes, and other commands overtake them. Thread-safe; {@link
 * #propose} does not block. Futures complete in apply order on each executor, which is either the
 * caller's or the completion executor.
 */
public final class Proposer implements Proposals {
  private static final Logger LOG = LoggerFactory.getLogger(Proposer.class);

  /** While responses of this size wait for their callers' threads, no batch is formed. */
  private static final int LARGE_RESPONSES_BYTES = 4 << 20;

  private final long memberId;
  private final long incarnation;
  private final RaftLimits limits;
  private final long maxEntryBytes;
  private final Supplier<FeatureLevel> featureLevel;
  private final DoubleSupplier compactionPressure;
  private final ProposalTransport transport;
  private final Runnable requestTick;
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
  private final Set<ProposalBatch> sendable = new LinkedHashSet<>();

  @GuardedBy("lock")
  private final InFlightBatches inFlight = new InFlightBatches();

  @GuardedBy("lock")
  private final BatchingPolicy batchingPolicy;

  @GuardedBy("lock")
  private final WriteThrottle throttle;

  /** Whether the proposer thread is in a timed wait and will wake up without a signal. */
  @GuardedBy("lock")
  private boolean lingering;

  /** Whether a thread is sending a batch. One does so at a time, which keeps them in order. */
  @GuardedBy("lock")
  private boolean sending;

  @GuardedBy("lock")
  private long nextSequence = 1;

  /** The applied entries whose large responses have not reached their callers yet. */
  @GuardedBy("lock")
  private int undeliveredEntries;

  @GuardedBy("lock")
  private boolean closed;

  @GuardedBy("lock")
  private boolean running;

  /**
   * The settings of a proposer.
   *
   * @param name the member's name, used in the thread name
   * @param incarnationId identifies this member and this run of its process; the sequence number is
   *     ignored
   * @param maxEntryBytes the size of the largest entry that a leader accepts
   */
  public record Config(
      String name,
      BatchId incarnationId,
      RaftLimits limits,
      long maxEntryBytes,
      Duration timeout) {}

  /**
   * What a proposer needs from the rest of the member.
   *
   * @param featureLevel supplies the applied feature level. The level is never lowered, so an entry
   *     that uses its features follows the raise in the log.
   * @param compactionPressure supplies how far RocksDB compactions are behind, from 0 to 1
   * @param requestTick arranges for a call of {@link #tick} within a fraction of a second
   * @param errorHandler notified if forming or encoding a batch throws
   */
  public record Dependencies(
      Supplier<FeatureLevel> featureLevel,
      DoubleSupplier compactionPressure,
      ProposalTransport transport,
      Runnable requestTick,
      Executor completionExecutor,
      WriteMetrics metrics,
      Consumer<Throwable> errorHandler) {}

  /** Creates a proposer, which sends nothing until {@link #start} is called. */
  public Proposer(Config config, Dependencies dependencies) {
    this.memberId = config.incarnationId().memberId();
    this.incarnation = config.incarnationId().incarnation();
    this.limits = config.limits();
    this.maxEntryBytes = config.maxEntryBytes();
    this.featureLevel = dependencies.featureLevel();
    this.transport = dependencies.transport();
    this.deadlines = new ProposalDeadlines(config.timeout());
    this.throttle = new WriteThrottle();
    this.batchingPolicy =
        new BatchingPolicy(
            limits.inFlightBytes(), queue, inFlight, throttle, transport::hasApplyBacklog);
    this.compactionPressure = dependencies.compactionPressure();
    this.requestTick = dependencies.requestTick();
    this.completionExecutor = dependencies.completionExecutor();
    this.metrics = dependencies.metrics();
    this.completer = new ProposalCompleter(completionExecutor, metrics);
    this.errorHandler = dependencies.errorHandler();
    this.thread = DaemonThreads.create("tidemark-" + config.name() + "-propose", this::run);
  }

  /** Starts the proposer thread. */
  public void start() {
    setRunning(true);
    thread.start();
  }

  private void setRunning(boolean value) {
    lock.lock();
    try {
      running = value && !closed;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public CompletableFuture<ProposalResult> propose(Command command) {
    return propose(command, Flow.INTERNAL, completionExecutor, new CallScope());
  }

  @Override
  public CompletableFuture<ProposalResult> propose(
      Command command, Flow flow, Executor callbackExecutor, CallScope scope) {
    InternalRaftRequest message = command.toMessage();
    ByteString encoded = command.encode();
    ApplyWork work = ApplyWork.of(command);
    PendingProposal proposal =
        new PendingProposal(command, encoded.size(), work, flow, callbackExecutor, scope);
    lock.lock();
    try {
      if (closed) {
        return reject(EtcdError.STOPPED);
      }
      if (EntryCodec.overheadBytes() + encoded.size() > maxEntryBytes) {
        return reject(EtcdError.REQUEST_TOO_LARGE);
      }
      if (!featureLevel.get().allows(message.getKindCase())) {
        return reject(EtcdError.NOT_CAPABLE);
      }
      throttle.setPressure(compactionPressure.getAsDouble());
      boolean throttled =
          throttle.isActive() && (message.hasPut() || message.hasDeleteRange() || message.hasTxn());
      if (throttled) {
        metrics.recordThrottled();
      }
      // A backlog is encoded again, so that it takes no second copy.
      proposal.onAccepted(
          queue.bytes() < limits.batchBytes() ? encoded : ByteString.EMPTY,
          throttle.isActive() && !throttled);
      deadlines.register(proposal);
      queue.add(proposal);
      requestTick.run();
      if (queue.size() > 1 || inFlight.count() > 0) {
        signalIfReady();
        return proposal.future;
      }
    } finally {
      lock.unlock();
    }
    // Not on this stack: sending takes Ratis's locks, and the caller may hold others.
    try {
      callbackExecutor.execute(this::sendNext);
    } catch (RejectedExecutionException stopping) {
      completionExecutor.execute(this::sendNext);
    }
    return proposal.future;
  }

  public ProposerStats stats() {
    lock.lock();
    try {
      return new ProposerStats(queue.size() + inFlight.commandCount(), queue.bytes());
    } finally {
      lock.unlock();
    }
  }

  private boolean isOwn(BatchId id) {
    return id.memberId() == memberId && id.incarnation() == incarnation;
  }

  /**
   * Completes the proposals of an applied entry, if it came from this proposer. Called on the apply
   * thread.
   *
   * @param startNanos the {@link System#nanoTime} at which applying began
   * @param endNanos the {@link System#nanoTime} at which it ended
   */
  public void onApplied(AppliedEntry entry, long startNanos, long endNanos) {
    BatchId id = entry.id();
    if (!isOwn(id)) {
      return;
    }
    boolean large = responseBytes(entry.results()) >= LARGE_RESPONSES_BYTES;
    ProposalBatch batch;
    lock.lock();
    try {
      batch = inFlight.get(id.sequence());
      if (batch == null) {
        return;
      }
      undeliveredEntries += large ? 1 : 0;
      queue.onResults(batch.proposals, entry.results());
      List<PendingProposal> overBudget = batch.takeOverBudget(entry.results());
      queue.onApplied(
          batch.proposals.stream().filter(proposal -> proposal.batch != null).toList(),
          endNanos - startNanos);
      queue.requeue(overBudget);
      deadlines.onApplied(batch, endNanos);
      finishBatch(batch);
    } finally {
      lock.unlock();
    }
    completer.complete(
        batch,
        entry.results(),
        new ProposalTimestamps(batch.sentNanos, startNanos, endNanos),
        large ? this::onDelivered : () -> {});
  }

  private static long responseBytes(List<CommandResult> results) {
    long bytes = 0;
    for (CommandResult result : results) {
      bytes += result instanceof CommandResult.Success success ? success.response().size() : 0;
    }
    return bytes;
  }

  private void onDelivered() {
    lock.lock();
    try {
      undeliveredEntries--;
      signalIfReady();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Completes the batches contained in a newly installed snapshot, because this member will never
   * apply them. Other batches stay in flight. Called on the apply thread.
   *
   * @param storedResults looks up a batch's results in the restored store
   */
  public void onRestored(Function<BatchId, Optional<List<CommandResult>>> storedResults) {
    List<ProposalBatch> all;
    lock.lock();
    try {
      all = inFlight.all();
    } finally {
      lock.unlock();
    }
    for (ProposalBatch batch : all) {
      storedResults
          .apply(new BatchId(memberId, incarnation, batch.sequence))
          .ifPresent(results -> {
            lock.lock();
            try {
              queue.requeue(batch.takeOverBudget(results));
              finishBatch(batch);
            } finally {
              lock.unlock();
            }
            long now = System.nanoTime();
            completer.complete(
                batch, results, new ProposalTimestamps(batch.sentNanos, now, now), () -> {});
          });
    }
  }

  /**
   * Resends waiting batches, and batches sent to a former leader. Called when the leader changes or
   * becomes ready.
   */
  public void onLeaderEvent() {
    String leader = transport.leader();
    lock.lock();
    try {
      if (leader != null) {
        for (ProposalBatch batch : inFlight.all()) {
          if (batch.isWaitingForLeader() || batch.abandonAttemptUnlessSentTo(leader)) {
            sendable.add(batch);
          }
        }
      }
      signalIfReady();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Fails timed-out proposals and retries rejected batches. Requests another tick while any
   * proposal is pending.
   */
  public void tick() {
    Map<PendingProposal, ProposalResult> failed = new LinkedHashMap<>();
    long now = System.nanoTime();
    lock.lock();
    try {
      for (PendingProposal expired : deadlines.expired(now)) {
        boolean timedOut = expired.deadlineNanos - now <= 0;
        failed.put(expired, expire(expired, timedOut ? EtcdError.TIMEOUT : EtcdError.CANCELED));
      }
      throttle.setPressure(compactionPressure.getAsDouble());
      if (!deadlines.isEmpty()) {
        requestTick.run();
      }
    } finally {
      lock.unlock();
    }
    completer.fail(failed);
    onLeaderEvent();
  }

  /** Rejects new proposals. Those already accepted continue. */
  public void close() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
  }

  /** Fails all pending proposals and stops the proposer thread. */
  public void stop() {
    Map<PendingProposal, ProposalResult> failed = new LinkedHashMap<>();
    lock.lock();
    try {
      closed = true;
      running = false;
      for (PendingProposal proposal : deadlines.all()) {
        failed.put(proposal, expire(proposal, EtcdError.STOPPED));
      }
      workAvailable.signalAll();
    } finally {
      lock.unlock();
    }
    completer.fail(failed);
  }

  private void run() {
    try {
      while (awaitWork()) {
        sendNext();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      errorHandler.accept(e);
    }
  }

  /** Sends one batch, if one is due, and leaves any further ones to the proposer thread. */
  private void sendNext() {
    try {
      ProposalBatch batch;
      lock.lock();
      try {
        batch = nanosUntilNextBatch() == 0 ? nextBatch() : null;
        if (batch == null) {
          signalIfReady();
          return;
        }
        sending = true;
      } finally {
        lock.unlock();
      }
      send(batch);
      lock.lock();
      try {
        sending = false;
        signalIfReady();
      } finally {
        lock.unlock();
      }
    } catch (RuntimeException | Error e) {
      setRunning(false);
      errorHandler.accept(e);
    }
  }

  @GuardedBy("lock")
  private @Nullable ProposalBatch nextBatch() {
    for (Iterator<ProposalBatch> retries = sendable.iterator(); retries.hasNext(); ) {
      ProposalBatch batch = retries.next();
      retries.remove();
      if (batch.isWaitingForLeader()) {
        return batch;
      }
    }
    return nanosUntilNextBatch() == 0 ? formBatch() : null;
  }

  @GuardedBy("lock")
  private long nanosUntilNextBatch() {
    if (sending || !running) {
      return BatchingPolicy.BLOCKED;
    }
    if (!sendable.isEmpty()) {
      return 0;
    }
    return undeliveredEntries > 0
        ? BatchingPolicy.BLOCKED
        : batchingPolicy.nanosUntilNextBatch(nextSequence, System.nanoTime());
  }

  /** Blocks until a batch is due. Returns false instead if the proposer has stopped. */
  private boolean awaitWork() throws InterruptedException {
    lock.lock();
    try {
      for (long nanos = nanosUntilNextBatch();
          running && nanos > 0;
          nanos = nanosUntilNextBatch()) {
        lingering = nanos != BatchingPolicy.BLOCKED;
        if (lingering) {
          long unused = workAvailable.awaitNanos(nanos);
        } else {
          workAvailable.await();
        }
      }
      lingering = false;
      return running;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Wakes the proposer thread if a batch can be formed now. If one can be formed only after a
   * delay, wakes the thread to start a timed wait, unless it is in one already.
   */
  @GuardedBy("lock")
  private void signalIfReady() {
    long nanos = nanosUntilNextBatch();
    if (nanos == 0 || (nanos != BatchingPolicy.BLOCKED && !lingering)) {
      workAvailable.signal();
    }
  }

  @GuardedBy("lock")
  private @Nullable ProposalBatch formBatch() {
    long overhead = EntryCodec.overheadBytes();
    Map<PendingProposal, ProposalResult> dropped = new LinkedHashMap<>();
    List<PendingProposal> cancelled = new ArrayList<>();
    List<PendingProposal> proposals =
        queue.take(
            limits.batchBytes() - overhead,
            BatchingPolicy.BATCH_APPLY_NANOS,
            throttle.nanosUntilNextBatch() > 0,
            cancelled);
    for (PendingProposal proposal : cancelled) {
      metrics.recordFailedProposal();
      deadlines.finish(proposal);
      dropped.put(proposal, new ProposalResult.NotStarted(EtcdError.TIMEOUT));
    }
    completer.fail(dropped);
    if (proposals.isEmpty()) {
      return null;
    }
    long bytes = overhead + proposals.stream().mapToLong(c -> c.size).sum();
    ProposalBatch batch = new ProposalBatch(nextSequence++, proposals, bytes);
    proposals.forEach(deadlines::extend);
    batch.onFormed(queue.estimateNanos(proposals));
    inFlight.add(batch);
    if (!proposals.get(proposals.size() - 1).bypassesThrottle) {
      throttle.onBatchFormed(bytes);
    }
    return batch;
  }

  private void send(ProposalBatch batch) {
    String leader = transport.leader();
    if (leader == null) {
      return; // retried when a leader is elected or on the next tick
    }
    ByteString entry = encode(batch);
    long now = System.nanoTime();
    int attempt;
    long timeoutNanos;
    lock.lock();
    try {
      if (!batch.isWaitingForLeader()) {
        return;
      }
      if (batch.sentNanos == 0) {
        metrics.recordSent(batch.proposals.size(), now - batch.proposals.get(0).startNanos);
      }
      attempt = batch.startAttempt(leader, entry, now);
      timeoutNanos = batch.remainingNanos(now);
    } finally {
      lock.unlock();
    }
    Futures.logFailure(
        send(leader, entry, timeoutNanos)
            .thenAccept(result -> onSubmitResult(batch, attempt, result)));
  }

  /**
   * Sends an entry. An exception such as {@link OutOfMemoryError} may occur before or after the
   * send, so it counts as an unknown outcome.
   */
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

  /**
   * Returns the batch as a Raft entry, which is encoded on first use and cached for retries. Only
   * the thread that is {@link #sending} calls this.
   */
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
    return EntryCodec.encode(
        new BatchId(memberId, incarnation, batch.sequence), StepoutClock.nowMillis(), encoded);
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
    batch.finish();
    for (PendingProposal proposal : batch.proposals) {
      // A proposal that was requeued no longer belongs to this batch and stays pending.
      if (proposal.batch == batch) {
        deadlines.finish(proposal);
      }
    }
    signalIfReady();
  }

  /** Stops waiting for a proposal, and returns the result for its caller. */
  @GuardedBy("lock")
  private ProposalResult expire(PendingProposal proposal, EtcdError error) {
    metrics.recordFailedProposal();
    deadlines.finish(proposal);
    ProposalBatch batch = proposal.batch;
    if (batch == null) {
      queue.remove(proposal);
      return new ProposalResult.NotStarted(error);
    }
    ProposalResult result = batch.abandon(proposal, error);
    if (batch.waiters == 0) {
      finishBatch(batch);
    }
    return result;
  }

  private CompletableFuture<ProposalResult> reject(EtcdError error) {
    metrics.recordFailedProposal();
    return CompletableFuture.completedFuture(new ProposalResult.NotStarted(error));
  }
}
