package io.tidemark.member.propose;

import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.StepoutClock;
import io.tidemark.common.flow.Flow;
import io.tidemark.member.propose.ProposerAction.Complete;
import io.tidemark.member.propose.ProposerAction.Fail;
import io.tidemark.member.propose.ProposerAction.Reject;
import io.tidemark.member.propose.ProposerAction.Send;
import io.tidemark.member.propose.ProposerAction.Tick;
import io.tidemark.member.propose.ProposerAction.Wake;
import io.tidemark.member.propose.ProposerAction.WakeOn;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link Proposer}: passes it events and the time under one lock, and takes its actions
 * outside that lock, because sending takes Ratis's locks and completing runs callers' code.
 *
 * <p>Thread-safe; no method blocks unless it says so. Futures complete in apply order on each
 * executor, which is either the caller's or the completion executor.
 */
public final class ProposerDriver implements Proposals {
  private static final Logger LOG = LoggerFactory.getLogger(ProposerDriver.class);

  private final Proposer proposer;
  private final ProposalTransport transport;
  private final Dependencies dependencies;
  private final ProposalCompleter completer;
  private volatile @Nullable Future<?> delayedWake;

  /**
   * What a driver needs from the rest of the member.
   *
   * @param sender sends the entries that had to wait; must discard tasks after its shutdown
   * @param requestTick arranges for a call of {@link #tick} within a fraction of a second
   * @param errorHandler notified if forming an entry throws
   */
  public record Dependencies(
      ScheduledExecutorService sender,
      Executor completionExecutor,
      Runnable requestTick,
      WriteMetrics metrics,
      Consumer<Throwable> errorHandler) {}

  public ProposerDriver(
      ProposerConfig config,
      ApplyState applyState,
      ProposalTransport transport,
      Dependencies dependencies) {
    this.proposer = new Proposer(config, applyState, System.nanoTime());
    this.transport = transport;
    this.dependencies = dependencies;
    this.completer =
        new ProposalCompleter(dependencies.completionExecutor(), dependencies.metrics());
  }

  @Override
  public CompletableFuture<ProposalResult> propose(Command command) {
    return propose(command, Flow.INTERNAL, dependencies.completionExecutor(), new CallScope());
  }

  @Override
  public CompletableFuture<ProposalResult> propose(
      Command command, Flow flow, Executor callbackExecutor, CallScope scope) {
    PendingProposal proposal = PendingProposal.of(command, flow, callbackExecutor, scope);
    handle(now -> proposer.propose(proposal, now));
    if (proposal.throttled) {
      dependencies.metrics().recordThrottled();
    }
    return proposal.future;
  }

  /**
   * Completes the proposals of an applied entry, if it came from this proposer. Called on the apply
   * thread.
   *
   * @param startNanos the {@link System#nanoTime} at which applying began
   * @param endNanos the {@link System#nanoTime} at which it ended
   */
  public void onApplied(AppliedEntry entry, long startNanos, long endNanos) {
    if (proposer.isOwn(entry.id())) {
      handle(_ -> proposer.onApplied(entry.id(), entry.results(), startNanos, endNanos));
    }
  }

  /**
   * Completes the entries that a newly installed snapshot contains. Called on the apply thread.
   *
   * @param storedResults looks up an entry's results in the restored store, and may block
   */
  public void onRestored(Function<BatchId, Optional<List<CommandResult>>> storedResults) {
    List<BatchId> ids;
    synchronized (proposer) {
      ids = proposer.inFlightIds();
    }
    for (BatchId id : ids) {
      storedResults
          .apply(id)
          .ifPresent(results -> handle(now -> proposer.onRestored(id, results, now)));
    }
  }

  /** Must be called when the leader changes or becomes ready. */
  public void onLeaderEvent() {
    String leader = transport.leader();
    handle(now -> proposer.onLeaderEvent(leader, now));
  }

  /** Fails timed-out proposals and retries rejected entries. */
  public void tick() {
    String leader = transport.leader();
    handle(now -> proposer.tick(leader, now));
  }

  /** Rejects new proposals. Those already accepted continue. */
  public void close() {
    synchronized (proposer) {
      proposer.close();
    }
  }

  /** Rejects new proposals, and fails the pending ones. */
  public void stop() {
    handle(_ -> proposer.stop());
  }

  public ProposerStats stats() {
    synchronized (proposer) {
      return proposer.stats();
    }
  }

  private void handle(LongFunction<List<ProposerAction>> event) {
    List<ProposerAction> actions;
    synchronized (proposer) {
      actions = event.apply(System.nanoTime());
    }
    for (ProposerAction action : actions) {
      switch (action) {
        case Wake(long delayNanos) -> wakeAfter(delayNanos);
        case WakeOn(Executor executor) -> wakeOn(executor);
        case Tick _ -> dependencies.requestTick().run();
        case Send send -> send(send);
        case Reject(PendingProposal proposal) -> completer.reject(proposal);
        case Fail(List<PendingProposal> proposals) -> completer.fail(proposals);
        case Complete completed ->
            completer.complete(
                completed.proposals(),
                completed.timestamps(),
                () -> handle(now -> proposer.onDelivered(completed, now)));
      }
    }
  }

  private void wakeAfter(long delayNanos) {
    if (delayNanos > 0) {
      delayedWake = dependencies.sender().schedule(this::wake, delayNanos, TimeUnit.NANOSECONDS);
      return;
    }
    // Even if this is a later request than the one to replace, the wake below asks for it again.
    Future<?> replaced = delayedWake;
    if (replaced != null) {
      replaced.cancel(false);
    }
    dependencies.sender().execute(this::wake);
  }

  private void wakeOn(Executor executor) {
    // Not on this stack: sending takes Ratis's locks, and the caller may hold others.
    try {
      executor.execute(this::wake);
    } catch (RejectedExecutionException _) {
      wakeAfter(0);
    }
  }

  private void wake() {
    try {
      String leader = transport.leader();
      long timeMillis = StepoutClock.nowMillis();
      handle(now -> proposer.onWake(leader, timeMillis, now));
    } catch (RuntimeException | Error e) {
      dependencies.errorHandler().accept(e);
    }
  }

  private void send(Send send) {
    // The callback may outlast the callers, so it must not retain the entry.
    BatchId id = send.attempt().id();
    int number = send.attempt().number();
    if (number == 1) {
      dependencies.metrics().recordSent(send.commands(), send.queuedNanos());
    }
    Futures.logFailure(
        start(send.attempt())
            .thenAccept(result -> handle(now -> proposer.onResponse(id, number, result, now))));
    handle(proposer::onSent);
  }

  /**
   * An exception such as {@link OutOfMemoryError} may occur before or after the entry has left, so
   * it counts as an unknown outcome.
   */
  private CompletableFuture<Attempt.Result> start(Attempt attempt) {
    try {
      return transport.send(attempt);
    } catch (RuntimeException | Error e) {
      LOG.atWarn()
          .addKeyValue("leader-member-id", attempt.leader())
          .setCause(e)
          .log("failed to send a proposal to the leader");
      return CompletableFuture.completedFuture(new Attempt.Submitted(SubmitResult.UNKNOWN));
    }
  }
}
