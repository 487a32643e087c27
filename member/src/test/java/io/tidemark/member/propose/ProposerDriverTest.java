package io.tidemark.member.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.ProposalDeduplicator;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandBatch;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.lease.LeaseChanges;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests batching, rejections, unknown outcomes and deadlines against a fake leader. */
class ProposerDriverTest {
  private static final int ENTRY_BYTES = 20_000;

  private final FakeLeader fakeLeader = new FakeLeader();
  private final BlockingQueue<Throwable> errors = new LinkedBlockingQueue<>();
  private @Nullable ProposerDriver proposer;
  private FeatureLevel level = FeatureLevel.BASELINE;
  private long batchBytes = 1000;
  private volatile double compactionPressure;
  private final AtomicBoolean tickRequested = new AtomicBoolean();

  private final ScheduledExecutorService sender =
      new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());

  @AfterEach
  void stop() {
    sender.shutdownNow();
    if (proposer != null) {
      proposer.stop();
    }
  }

  @Test
  void rejectsCommandKindsOfALaterFeatureLevel() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    Command put = Command.put(PutRequest.getDefaultInstance());
    Command authenticated = put.withUser(new AuthInfo("user", 1));
    ProposalResult rejected = new ProposalResult.NotStarted(EtcdError.NOT_CAPABLE);
    level = new FeatureLevel(0, "0.0", Set.of(KindCase.TXN), level.limits());
    assertEquals(rejected, proposer.propose(put).get());
    assertEquals(rejected, proposer.propose(authenticated).get());

    level = FeatureLevel.BASELINE;
    CompletableFuture<ProposalResult> result = proposer.propose(authenticated);
    SentEntry entry = fakeLeader.next();
    assertEquals(List.of(authenticated), entry.commandBatch.commands());
    entry.applyAndRespond(proposer);
    assertDone(result);
  }

  @Test
  void sendsWithoutWaitingForEarlierEntries() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    List<CompletableFuture<ProposalResult>> results = new ArrayList<>();
    List<SentEntry> inFlight = new ArrayList<>();
    for (int n = 0; n < 100; n++) {
      results.add(proposer.propose(put("k" + n)));
      inFlight.add(fakeLeader.next());
      assertEquals(List.of(put("k" + n)), inFlight.get(n).commandBatch.commands());
    }
    inFlight.forEach(entry -> entry.applyAndRespond(proposer));
    for (CompletableFuture<ProposalResult> result : results) {
      assertDone(result);
    }
  }

  @Test
  void batchesCommandsWhileCommittedEntriesWaitToBeApplied() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    fakeLeader.applyBacklog = true;
    List<CompletableFuture<ProposalResult>> results = new ArrayList<>();
    results.add(proposer.propose(put("first")));
    SentEntry first = fakeLeader.next();
    for (int n = 0; n < 10; n++) {
      results.add(proposer.propose(put("more" + n)));
    }
    assertNull(fakeLeader.sent.poll(50, TimeUnit.MILLISECONDS));
    fakeLeader.applyBacklog = false;
    SentEntry second = fakeLeader.next();
    assertEquals(10, second.commandBatch.commands().size());
    first.applyAndRespond(proposer);
    second.applyAndRespond(proposer);
    for (CompletableFuture<ProposalResult> result : results) {
      assertDone(result);
    }
  }

  @Test
  void quietClientIsNeitherRejectedNorQueuedBehindABacklog() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    Flow busy = new Flow(new ClientAccount("busy"), Priority.NORMAL);
    Command large = put("k".repeat(191));
    fakeLeader.applyBacklog = true;
    var unused = proposer.propose(large, busy, Runnable::run, new CallScope());
    SentEntry inFlight = fakeLeader.next();
    for (int n = 0; n < 50; n++) {
      assertFalse(proposer.propose(large, busy, Runnable::run, new CallScope()).isDone());
    }
    CompletableFuture<ProposalResult> quiet =
        proposer.propose(
            put("quiet"),
            new Flow(new ClientAccount("quiet"), Priority.NORMAL),
            Runnable::run,
            new CallScope());
    inFlight.applyAndRespond(proposer);
    SentEntry next = fakeLeader.next();
    assertEquals(Command.put(request("quiet")), next.commandBatch.commands().get(0));
    next.applyAndRespond(proposer);
    assertDone(quiet);
  }

  @Test
  void dropsQueuedCommandsWhoseCallersHaveCancelled() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    var unused = proposer.propose(put("first"));
    SentEntry first = fakeLeader.next();
    unused = proposer.propose(put("second"));
    SentEntry second = fakeLeader.next();
    fakeLeader.applyBacklog = true;
    CallScope cancelled = new CallScope();
    CompletableFuture<ProposalResult> dropped =
        proposer.propose(put("dropped"), Flow.INTERNAL, Runnable::run, cancelled);
    cancelled.close();
    first.applyAndRespond(proposer);
    second.applyAndRespond(proposer);
    assertEquals(
        new ProposalResult.NotStarted(EtcdError.TIMEOUT), dropped.get(5, TimeUnit.SECONDS));
    assertEquals(new ProposerStats(0, 0), proposer.stats());
    unused = proposer.propose(put("next"));
    assertEquals(List.of(put("next")), fakeLeader.next().commandBatch.commands());
  }

  @Test
  void droppedCommandDoesNotExpireASecondTime() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    compactionPressure = 0.5;
    CallScope cancelled = new CallScope();
    cancelled.close();
    Command grant =
        Command.of(
            m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(60).build()));
    assertEquals(
        new ProposalResult.NotStarted(EtcdError.TIMEOUT),
        proposer.propose(grant, Flow.INTERNAL, Runnable::run, cancelled).get(5, TimeUnit.SECONDS));
    proposer.stop();
    assertEquals(new ProposerStats(0, 0), proposer.stats());
  }

  @Test
  void compactionPressureDelaysAndThenStopsOnlyKeyWrites() throws Exception {
    ProposerDriver proposer = start(Duration.ofMinutes(2), 100 << 20);
    // At about 1 MiB/s, this put delays the next for half a minute.
    Command large = putOfSize(35 << 20);
    compactionPressure = 0.999;
    var unused = proposer.propose(large);
    fakeLeader.next().applyAndRespond(proposer);
    CompletableFuture<ProposalResult> delayed = proposer.propose(large);

    compactionPressure = 1;
    Command compact = Command.of(m -> m.setCompact(CompactionRequest.getDefaultInstance()));
    CompletableFuture<ProposalResult> compacted = proposer.propose(compact);
    SentEntry overtaking = fakeLeader.next();
    assertEquals(List.of(compact), overtaking.commandBatch.commands());
    overtaking.applyAndRespond(proposer);
    assertDone(compacted);
    assertEquals(new ProposerStats(1, large.encode().size()), proposer.stats());

    compactionPressure = 0;
    proposer.tick();
    fakeLeader.next().applyAndRespond(proposer);
    assertDone(delayed);
    compactionPressure = 1;
    CompletableFuture<ProposalResult> stopped = proposer.propose(put("queue is empty"));
    assertNull(fakeLeader.sent.poll(150, TimeUnit.MILLISECONDS));
    compactionPressure = 0;
    proposer.tick();
    fakeLeader.next().applyAndRespond(proposer);
    assertDone(stopped);
  }

  @Test
  void busyExecutorOfOneCallerDelaysNoOther() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    List<Runnable> busy = new ArrayList<>();
    var unused = proposer.propose(put("first"), Flow.INTERNAL, busy::add, new CallScope());
    CompletableFuture<ProposalResult> other = proposer.propose(put("other"));
    List<Command> sent = new ArrayList<>();
    while (!other.isDone()) {
      SentEntry entry = fakeLeader.next();
      sent.addAll(entry.commandBatch.commands());
      entry.applyAndRespond(proposer);
    }
    assertDone(other);
    assertEquals(List.of(put("first"), put("other")), sent);
    busy.forEach(Runnable::run);
    assertNull(fakeLeader.sent.poll());
  }

  @Test
  void completesProposalsOfOneExecutorInOneTask() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    Executor stopped =
        task -> {
          throw new RejectedExecutionException();
        };
    CompletableFuture<ProposalResult> orphan =
        proposer.propose(put("first"), Flow.INTERNAL, stopped, new CallScope());
    SentEntry first = fakeLeader.next();
    var unused = proposer.propose(put("second"));
    SentEntry second = fakeLeader.next();
    fakeLeader.applyBacklog = true;
    List<Runnable> tasks = new ArrayList<>();
    Executor loop = tasks::add;
    CompletableFuture<ProposalResult> one =
        proposer.propose(put("one"), Flow.INTERNAL, loop, new CallScope());
    CompletableFuture<ProposalResult> between = proposer.propose(put("between"));
    CompletableFuture<ProposalResult> other =
        proposer.propose(put("other"), Flow.INTERNAL, loop, new CallScope());
    first.applyAndRespond(proposer);
    second.applyAndRespond(proposer);
    fakeLeader.next().applyAndRespond(proposer);

    assertDone(orphan);
    assertDone(between);
    assertFalse(one.isDone() || other.isDone());
    assertEquals(1, tasks.size());
    tasks.get(0).run();
    assertDone(one);
    assertDone(other);
  }

  @Test
  void sendsNothingWhileLargeResponsesWaitForTheirExecutor() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    List<Runnable> tasks = new ArrayList<>();
    var unused =
        proposer.propose(
            put("large"),
            new Flow(new ClientAccount("other"), Priority.NORMAL),
            tasks::add,
            new CallScope());
    tasks.remove(0).run(); // sends the command
    CommandResult large = new CommandResult.Success(ByteString.copyFrom(new byte[4 << 20]), 1);
    long now = System.nanoTime();
    proposer.onApplied(
        new AppliedEntry(
            fakeLeader.next().commandBatch.id(),
            List.of(large),
            List.of(),
            0,
            LeaseChanges.NONE,
            false),
        now,
        now);
    List<Command> later = List.of(put("a"), put("b"), put("c"));
    for (Command command : later) {
      unused = proposer.propose(command);
    }
    assertNull(fakeLeader.sent.poll(100, TimeUnit.MILLISECONDS));

    tasks.get(0).run();

    assertEquals(later, fakeLeader.next().commandBatch.commands());
  }

  @Test
  void responseIsNotRetainedBehindAnOlderProposal() throws Exception {
    ProposerDriver proposer = start(Duration.ofHours(1));
    var unused = proposer.propose(put("older"));
    fakeLeader.next();
    WeakReference<?> result = new WeakReference<>(proposer.propose(put("newer")));
    fakeLeader.next().applyAndRespond(proposer);
    unused = proposer.propose(put("next")); // replaces what the proposer's thread refers to
    fakeLeader.next();
    while (result.get() != null) {
      assertFalse(Thread.interrupted());
      System.gc();
    }
  }

  @Test
  void anEntryIsSentAgainUntilItIsApplied() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    CompletableFuture<ProposalResult> rejected = proposer.propose(put("rejected"));
    fakeLeader.next().result.complete(SubmitResult.REJECTED);
    SentEntry again = fakeLeader.nextAfterLeaderEvent(proposer);
    again.result.complete(SubmitResult.UNKNOWN);
    SentEntry third = fakeLeader.nextAfterLeaderEvent(proposer);
    assertEquals(again.commandBatch, third.commandBatch);
    fakeLeader.name = "other";
    SentEntry fourth = fakeLeader.nextAfterLeaderEvent(proposer);
    assertEquals(again.commandBatch, fourth.commandBatch);
    assertFalse(rejected.isDone());
    again.apply(proposer);
    assertDone(rejected);
  }

  @Test
  void timeoutDistinguishesNotStartedFromUnknown() throws Exception {
    ProposerDriver proposer = start(Duration.ofMillis(1));
    fakeLeader.present = false;
    CompletableFuture<ProposalResult> nowhere = proposer.propose(put("nowhere"));
    awaitDone(proposer, nowhere);
    assertEquals(new ProposalResult.NotStarted(EtcdError.TIMEOUT), nowhere.join());
    fakeLeader.present = true;
    CompletableFuture<ProposalResult> sent = proposer.propose(put("sent"));
    fakeLeader.next();
    awaitDone(proposer, sent);
    assertEquals(new ProposalResult.Unknown(EtcdError.TIMEOUT), sent.join());
  }

  @Test
  void possiblyAppendedProposalEndsAsUnknown() throws Exception {
    ProposerDriver proposer = start(Duration.ofMillis(200));
    CompletableFuture<ProposalResult> maybeAppended = proposer.propose(put("doubtful"));
    fakeLeader.next().result.complete(SubmitResult.UNKNOWN);
    fakeLeader.nextAfterLeaderEvent(proposer).result.complete(SubmitResult.REJECTED);
    fakeLeader.present = false;
    awaitDone(proposer, maybeAppended);
    assertEquals(new ProposalResult.Unknown(EtcdError.TIMEOUT), maybeAppended.join());
  }

  @Test
  void doesNotSendCommandThatTimedOutWhileQueued() throws Exception {
    ProposerDriver proposer = start(Duration.ofMillis(500));
    fakeLeader.present = false;
    CompletableFuture<ProposalResult> early = proposer.propose(put("early"));
    awaitDone(proposer, early);
    assertEquals(new ProposalResult.NotStarted(EtcdError.TIMEOUT), early.join());
    CompletableFuture<ProposalResult> late = proposer.propose(put("late"));
    fakeLeader.present = true;
    SentEntry sentEntry = fakeLeader.nextAfterLeaderEvent(proposer);
    assertEquals(List.of(Command.put(request("late"))), sentEntry.commandBatch.commands());
    sentEntry.applyAndRespond(proposer);
    assertDone(late);
  }

  @Test
  void completesProposalsContainedInRestoredSnapshot() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    CompletableFuture<ProposalResult> held = proposer.propose(put("held"));
    SentEntry first = fakeLeader.next();
    CompletableFuture<ProposalResult> other = proposer.propose(put("other"));
    SentEntry second = fakeLeader.next();
    proposer.onRestored(id ->
        id.equals(first.commandBatch.id())
            ? Optional.of(List.of(SentEntry.DONE))
            : Optional.empty());
    assertDone(held);
    assertFalse(other.isDone());
    proposer.onRestored(id -> Optional.of(List.of()));
    assertEquals(new ProposalResult.Unknown(EtcdError.TIMEOUT), other.get(5, TimeUnit.SECONDS));
    second.apply(proposer);
  }

  @Test
  void sequenceStaysWithinDeduplicationWindow() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    var oldest = proposer.propose(put("oldest"));
    SentEntry stuck = fakeLeader.next();
    for (int n = 1; n < ProposalDeduplicator.WINDOW_SIZE; n++) {
      var unused = proposer.propose(put("k" + n));
      SentEntry next = fakeLeader.nextAfterLeaderEvent(proposer);
      assertEquals(n + 1, next.commandBatch.id().sequence());
      next.applyAndRespond(proposer);
    }
    var waiting = proposer.propose(put("waiting"));
    assertNull(
        fakeLeader.sent.poll(50, TimeUnit.MILLISECONDS),
        "the oldest entry blocks the deduplication window");
    stuck.applyAndRespond(proposer);
    fakeLeader.next().applyAndRespond(proposer);
    assertDone(oldest);
    assertDone(waiting);
  }

  /** The leader commits immediately, but this member falls behind in applying. */
  @Test
  void appliesBackpressureWhileApplyLags() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    Command command = put("k".repeat(990));
    List<CompletableFuture<ProposalResult>> accepted = new ArrayList<>();
    List<SentEntry> unapplied = new ArrayList<>();
    for (int n = 0; n < 2; n++) {
      accepted.add(proposer.propose(put("first" + n)));
      SentEntry sentEntry = fakeLeader.next();
      sentEntry.result.complete(SubmitResult.APPLIED);
      unapplied.add(sentEntry);
    }
    fakeLeader.applyBacklog = true;
    for (int n = 0; n < 1000; n++) {
      accepted.add(proposer.propose(command));
    }
    assertNull(fakeLeader.sent.poll(50, TimeUnit.MILLISECONDS), "the backlog stays in the queue");
    int applied = 0;
    while (applied < accepted.size()) {
      SentEntry sentEntry = unapplied.isEmpty() ? fakeLeader.next() : unapplied.remove(0);
      sentEntry.applyAndRespond(proposer);
      applied += sentEntry.commandBatch.commands().size();
    }
    accepted.add(proposer.propose(command));
    fakeLeader.next().applyAndRespond(proposer);
    for (CompletableFuture<ProposalResult> result : accepted) {
      assertDone(result);
    }
  }

  @Test
  void withoutBatchingARejectedEntryDelaysNoOther() throws Exception {
    batchBytes = 0;
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    var unused = proposer.propose(put("rejected"), Flow.INTERNAL, Runnable::run, new CallScope());
    fakeLeader.next().result.complete(SubmitResult.REJECTED);

    unused = proposer.propose(put("other"));
    assertEquals(List.of(put("other")), fakeLeader.next().commandBatch.commands());
  }

  @Test
  void withoutBatchingACancelledCommandIsNotSentToTheNextLeader() throws Exception {
    batchBytes = 0;
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    CallScope scope = new CallScope();
    CompletableFuture<ProposalResult> result =
        proposer.propose(put("cancelled"), Flow.INTERNAL, Runnable::run, scope);
    fakeLeader.next();

    scope.close();
    fakeLeader.name = "other";
    proposer.onLeaderEvent();
    assertEquals(new ProposalResult.Unknown(EtcdError.CANCELED), result.get(5, TimeUnit.SECONDS));
    assertNull(fakeLeader.sent.poll());
  }

  @Test
  void rejectsWhenClosed() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    proposer.close();
    assertEquals(
        new ProposalResult.NotStarted(EtcdError.STOPPED), proposer.propose(put("k")).get());
  }

  /** Such an entry would make the Ratis leader step down. */
  @Test
  void rejectsCommandLargerThanMaxEntry() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30), ENTRY_BYTES);
    int largest = ENTRY_BYTES - EntryCodec.overheadBytes();
    assertEquals(
        new ProposalResult.NotStarted(EtcdError.REQUEST_TOO_LARGE),
        proposer.propose(putOfSize(largest + 1)).get(1, TimeUnit.SECONDS));
    assertEquals(new ProposerStats(0, 0), proposer.stats());
    Command fits = putOfSize(largest);
    fakeLeader.present = false;
    assertFalse(proposer.propose(fits).isDone());
    assertEquals(1, proposer.stats().commands());
  }

  /** Sending can fail, for example, when direct memory is exhausted. */
  @Test
  void sendFailureAffectsOnlyThatEntry() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    fakeLeader.failure = new OutOfMemoryError("on purpose");
    CompletableFuture<ProposalResult> first = proposer.propose(put("first"));
    SentEntry again = fakeLeader.nextAfterLeaderEvent(proposer);
    CompletableFuture<ProposalResult> second = proposer.propose(put("second"));
    fakeLeader.next().applyAndRespond(proposer);
    again.applyAndRespond(proposer);
    assertDone(first);
    assertDone(second);
    assertEquals(List.of(), List.copyOf(errors));
  }

  @Test
  void reportsThreadDeathAsFatalError() throws Exception {
    ProposerDriver proposer = start(Duration.ofSeconds(30));
    Error failure = new OutOfMemoryError("on purpose");
    fakeLeader.leaderLookupFailure = failure;
    var unused = proposer.propose(put("lost"));
    assertEquals(failure, errors.poll(5, TimeUnit.SECONDS));
  }

  private ProposerDriver start(Duration timeout) {
    return start(timeout, ENTRY_BYTES);
  }

  private ProposerDriver start(Duration timeout, long entryBytes) {
    ProposerDriver created =
        new ProposerDriver(
            new ProposerConfig(new BatchId(1, 2, 0), batchBytes, 100_000, entryBytes, timeout),
            new ApplyState(() -> level, () -> fakeLeader.applyBacklog, () -> compactionPressure),
            fakeLeader,
            new ProposerDriver.Dependencies(
                sender,
                Runnable::run,
                () -> tickRequested.set(true),
                new WriteMetrics(new MetricRegistry()),
                errors::add));
    proposer = created;
    return created;
  }

  private static void assertDone(CompletableFuture<ProposalResult> result) throws Exception {
    ProposalResult.Applied applied =
        assertInstanceOf(ProposalResult.Applied.class, result.get(5, TimeUnit.SECONDS));
    assertEquals(SentEntry.DONE, applied.commandResult());
  }

  private void awaitDone(ProposerDriver proposer, CompletableFuture<?> result) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
    while (!result.isDone() && System.nanoTime() - deadline < 0) {
      if (tickRequested.getAndSet(false)) {
        proposer.tick();
      }
      Thread.onSpinWait();
    }
  }

  private static Command put(String key) {
    return Command.put(request(key));
  }

  private static Command putOfSize(int encodedBytes) {
    int overhead = put("k".repeat(encodedBytes)).encode().size() - encodedBytes;
    Command put = put("k".repeat(encodedBytes - overhead));
    assertEquals(encodedBytes, put.encode().size());
    return put;
  }

  private static PutRequest request(String key) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private record SentEntry(CommandBatch commandBatch, CompletableFuture<SubmitResult> result) {
    static final CommandResult DONE = new CommandResult.Success(ByteString.EMPTY, 1);

    AppliedEntry applied() {
      List<CommandResult> outcomes = commandBatch.commands().stream().map(c -> DONE).toList();
      return new AppliedEntry(commandBatch.id(), outcomes, List.of(), 0, LeaseChanges.NONE, false);
    }

    void apply(ProposerDriver proposer) {
      long now = System.nanoTime();
      proposer.onApplied(applied(), now, now);
    }

    void applyAndRespond(ProposerDriver proposer) {
      result.complete(SubmitResult.APPLIED);
      apply(proposer);
    }
  }

  private static final class FakeLeader implements ProposalTransport {
    final BlockingQueue<SentEntry> sent = new LinkedBlockingQueue<>();
    volatile boolean present = true;
    volatile String name = "l";

    volatile boolean applyBacklog;

    /** Thrown once instead of sending. */
    volatile @Nullable Error failure;

    /** Thrown by {@link #leader}. */
    volatile @Nullable Error leaderLookupFailure;

    @Override
    public @Nullable String leader() {
      Error thrown = leaderLookupFailure;
      if (thrown != null) {
        throw thrown;
      }
      return present ? name : null;
    }

    @Override
    public CompletableFuture<Attempt.Result> send(Attempt attempt) {
      Error thrown = failure;
      if (thrown != null) {
        failure = null;
        throw thrown;
      }
      CompletableFuture<SubmitResult> result = new CompletableFuture<>();
      sent.add(new SentEntry(EntryCodec.decode(attempt.entry().get()), result));
      return result.thenApply(Attempt.Submitted::new);
    }

    /**
     * Repeats the leader event until an entry is sent, because an event may arrive before the last
     * response has been processed.
     */
    SentEntry nextAfterLeaderEvent(ProposerDriver proposer) throws InterruptedException {
      for (int attempt = 0; attempt < 500; attempt++) {
        proposer.onLeaderEvent();
        SentEntry next = sent.poll(10, TimeUnit.MILLISECONDS);
        if (next != null) {
          return next;
        }
      }
      throw new AssertionError("nothing was sent");
    }

    SentEntry next() throws InterruptedException {
      SentEntry next = sent.poll(5, TimeUnit.SECONDS);
      if (next == null) {
        throw new AssertionError("nothing was sent");
      }
      return next;
    }
  }
}
