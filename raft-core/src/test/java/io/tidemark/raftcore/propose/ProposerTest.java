package io.tidemark.raftcore.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.ProposalDeduplicator;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandBatch;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.lease.LeaseChanges;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Coalescing, refusals, unknown outcomes and deadlines, with a leader made of a queue. */
class ProposerTest {
  private static final int ENTRY_BYTES = 20_000;

  private final FakeLeader leader = new FakeLeader();
  private final BlockingQueue<Throwable> faults = new LinkedBlockingQueue<>();
  private @Nullable Proposer proposer;

  @AfterEach
  void stop() {
    if (proposer != null) {
      proposer.stop();
    }
  }

  @Test
  void commandsThatComeWhileEntriesAreInFlightShareTheNextOne() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30));
    List<CompletableFuture<ProposalResult>> results = new ArrayList<>();
    results.add(proposer.propose(put("first")));
    SentEntry first = leader.next();

    results.add(proposer.propose(put("second")));
    SentEntry second = leader.next();
    for (int n = 0; n < 10; n++) {
      results.add(proposer.propose(put("more" + n)));
    }
    assertNull(leader.sent.poll(50, TimeUnit.MILLISECONDS), "two are in flight");
    first.applyAndAnswer(proposer);
    SentEntry third = leader.next();
    assertEquals(10, third.entry.commands().size());
    second.applyAndAnswer(proposer);
    third.applyAndAnswer(proposer);
    for (CompletableFuture<ProposalResult> result : results) {
      assertDone(result);
    }
  }

  @Test
  void theCallersOfAThreadAreToldThereByOneTask() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30));
    Executor stopped =
        task -> {
          throw new RejectedExecutionException();
        };
    CompletableFuture<ProposalResult> orphan = proposer.propose(put("first"), stopped);
    SentEntry first = leader.next();
    var unused = proposer.propose(put("second"));
    SentEntry second = leader.next();
    List<Runnable> tasks = new ArrayList<>();
    Executor loop = tasks::add;
    CompletableFuture<ProposalResult> one = proposer.propose(put("one"), loop);
    CompletableFuture<ProposalResult> between = proposer.propose(put("between"));
    CompletableFuture<ProposalResult> other = proposer.propose(put("other"), loop);
    first.applyAndAnswer(proposer);
    second.applyAndAnswer(proposer);
    leader.next().applyAndAnswer(proposer);

    assertDone(orphan);
    assertDone(between);
    assertFalse(one.isDone() || other.isDone());
    assertEquals(1, tasks.size());
    tasks.get(0).run();
    assertDone(one);
    assertDone(other);
  }

  @Test
  void anEntryIsSentAgainUntilItIsApplied() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30));
    CompletableFuture<ProposalResult> refused = proposer.propose(put("refused"));
    leader.next().answer.complete(SubmitResult.REFUSED);
    SentEntry again = leader.nextOf(proposer);
    again.answer.complete(SubmitResult.UNKNOWN);
    SentEntry third = leader.nextOf(proposer);
    assertEquals(again.entry, third.entry);
    leader.name = "other";
    SentEntry fourth = leader.nextOf(proposer);
    assertEquals(again.entry, fourth.entry);
    assertFalse(refused.isDone());
    again.apply(proposer);
    assertDone(refused);
  }

  @Test
  void deadlinesTellNotStartedFromUnknown() throws Exception {
    Proposer proposer = start(Duration.ofMillis(1));
    leader.present = false;
    CompletableFuture<ProposalResult> nowhere = proposer.propose(put("nowhere"));
    awaitDone(proposer, nowhere);
    assertEquals(new ProposalResult.NotStarted(EtcdError.TIMEOUT), nowhere.join());
    leader.present = true;
    CompletableFuture<ProposalResult> sent = proposer.propose(put("sent"));
    leader.next();
    awaitDone(proposer, sent);
    assertEquals(new ProposalResult.Unknown(EtcdError.TIMEOUT), sent.join());
  }

  @Test
  void whatMayHaveBeenAppendedEndsAsUnknown() throws Exception {
    Proposer proposer = start(Duration.ofMillis(200));
    CompletableFuture<ProposalResult> doubtful = proposer.propose(put("doubtful"));
    leader.next().answer.complete(SubmitResult.UNKNOWN);
    leader.nextOf(proposer).answer.complete(SubmitResult.REFUSED);
    leader.present = false;
    awaitDone(proposer, doubtful);
    assertEquals(new ProposalResult.Unknown(EtcdError.TIMEOUT), doubtful.join());
  }

  @Test
  void aCommandThatEndsBeforeItWasSentIsNeverSent() throws Exception {
    Proposer proposer = start(Duration.ofMillis(500));
    leader.present = false;
    CompletableFuture<ProposalResult> early = proposer.propose(put("early"));
    awaitDone(proposer, early);
    assertEquals(new ProposalResult.NotStarted(EtcdError.TIMEOUT), early.join());
    CompletableFuture<ProposalResult> late = proposer.propose(put("late"));
    leader.present = true;
    SentEntry sent = leader.nextOf(proposer);
    assertEquals(List.of(new Command.Put(request("late"))), sent.entry.commands());
    sent.applyAndAnswer(proposer);
    assertDone(late);
  }

  @Test
  void aRestoredStoreAnswersForWhatItHolds() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30));
    CompletableFuture<ProposalResult> held = proposer.propose(put("held"));
    SentEntry first = leader.next();
    CompletableFuture<ProposalResult> other = proposer.propose(put("other"));
    SentEntry second = leader.next();
    proposer.onRestored(
        id ->
            id.equals(first.entry.id()) ? Optional.of(List.of(SentEntry.DONE)) : Optional.empty());
    assertDone(held);
    assertFalse(other.isDone());
    proposer.onRestored(id -> Optional.of(List.of()));
    assertEquals(new ProposalResult.Unknown(EtcdError.TIMEOUT), other.get(5, TimeUnit.SECONDS));
    second.apply(proposer);
  }

  @Test
  void sequencesNeverOutrunTheWindow() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30));
    var oldest = proposer.propose(put("oldest"));
    SentEntry stuck = leader.next();
    for (int n = 1; n < ProposalDeduplicator.WINDOW_SIZE; n++) {
      var unused = proposer.propose(put("k" + n));
      SentEntry next = leader.nextOf(proposer);
      assertEquals(n + 1, next.entry.id().sequence());
      next.applyAndAnswer(proposer);
    }
    var waiting = proposer.propose(put("waiting"));
    assertNull(leader.sent.poll(50, TimeUnit.MILLISECONDS), "the oldest holds the window");
    stuck.applyAndAnswer(proposer);
    leader.next().applyAndAnswer(proposer);
    assertDone(oldest);
    assertDone(waiting);
  }

  /** The leader commits at once; it is this member that doesn't get round to applying. */
  @Test
  void whileApplyLagsCallersAreRefusedAndAfterwardsTakenAgain() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30), 2_500);
    ByteString command = put("k".repeat(990));
    List<CompletableFuture<ProposalResult>> taken = new ArrayList<>();
    List<SentEntry> unapplied = new ArrayList<>();
    for (int n = 0; n < 2; n++) {
      taken.add(proposer.propose(put("first" + n)));
      SentEntry sent = leader.next();
      sent.answer.complete(SubmitResult.DONE);
      unapplied.add(sent);
    }
    CompletableFuture<ProposalResult> last = proposer.propose(command);
    while (!last.isDone()) {
      taken.add(last);
      assertTrue(taken.size() < 100, "no bound");
      SentEntry sent = leader.sent.poll(20, TimeUnit.MILLISECONDS);
      if (sent != null) {
        sent.answer.complete(SubmitResult.DONE);
        unapplied.add(sent);
      }
      last = proposer.propose(command);
    }
    assertEquals(new ProposalResult.NotStarted(EtcdError.TOO_MANY_REQUESTS), last.get());

    int applied = 0;
    while (applied < taken.size()) {
      SentEntry sent = unapplied.isEmpty() ? leader.next() : unapplied.remove(0);
      sent.applyAndAnswer(proposer);
      applied += sent.entry.commands().size();
    }
    taken.add(proposer.propose(command));
    leader.next().applyAndAnswer(proposer);
    for (CompletableFuture<ProposalResult> result : taken) {
      assertDone(result);
    }
  }

  @Test
  void aFullQueueAndAStoppedMemberRefuse() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30));
    leader.present = false;
    ByteString large = ByteString.copyFrom(new byte[600]);
    for (int n = 0; n < 40; n++) {
      var unused = proposer.propose(large);
    }
    assertEquals(
        new ProposalResult.NotStarted(EtcdError.TOO_MANY_REQUESTS),
        proposer.propose(ByteString.copyFrom(new byte[10_001])).get(1, TimeUnit.SECONDS));
    proposer.close();
    assertEquals(
        new ProposalResult.NotStarted(EtcdError.STOPPED),
        proposer.propose(large).get(1, TimeUnit.SECONDS));
  }

  /** Ratis would depose the leader for it. */
  @Test
  void aCommandThatFitsIntoNoEntryIsRefused() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30), ENTRY_BYTES);
    int largest = ENTRY_BYTES - EntryCodec.overheadBytes();
    assertEquals(
        new ProposalResult.NotStarted(EtcdError.REQUEST_TOO_LARGE),
        proposer.propose(ByteString.copyFrom(new byte[largest + 1])).get(1, TimeUnit.SECONDS));
    assertEquals(new ProposerStats(0, 0), proposer.waiting());
    ByteString fits = ByteString.copyFrom(new byte[largest]);
    leader.present = false;
    assertFalse(proposer.propose(fits).isDone());
    assertEquals(1, proposer.waiting().commands());
  }

  /** Such as for want of memory outside the heap. */
  @Test
  void whatIsThrownWhileSendingConcernsThatEntryOnly() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30));
    leader.failure = new OutOfMemoryError("on purpose");
    CompletableFuture<ProposalResult> first = proposer.propose(put("first"));
    SentEntry again = leader.nextOf(proposer);
    CompletableFuture<ProposalResult> second = proposer.propose(put("second"));
    leader.next().applyAndAnswer(proposer);
    again.applyAndAnswer(proposer);
    assertDone(first);
    assertDone(second);
    assertEquals(List.of(), List.copyOf(faults));
  }

  @Test
  void whatEndsTheThreadIsAFault() throws Exception {
    Proposer proposer = start(Duration.ofSeconds(30));
    Error failure = new OutOfMemoryError("on purpose");
    leader.unknowable = failure;
    var unused = proposer.propose(put("lost"));
    assertEquals(failure, faults.poll(5, TimeUnit.SECONDS));
  }

  private Proposer start(Duration timeout) {
    return start(timeout, 10_000);
  }

  private Proposer start(Duration timeout, long queueBytes) {
    RaftLimits limits = new RaftLimits(1, 1, 1, 1, 0, 1000, 8, 100_000, queueBytes);
    Proposer fresh =
        new Proposer(
            "p",
            new BatchId(1, 2, 0),
            limits,
            ENTRY_BYTES,
            timeout,
            leader,
            Runnable::run,
            new WriteMetrics(new MetricRegistry()),
            faults::add);
    proposer = fresh;
    fresh.start();
    return fresh;
  }

  private static void assertDone(CompletableFuture<ProposalResult> result) throws Exception {
    ProposalResult.Applied applied =
        assertInstanceOf(ProposalResult.Applied.class, result.get(5, TimeUnit.SECONDS));
    assertEquals(SentEntry.DONE, applied.outcome());
  }

  private static void awaitDone(Proposer proposer, CompletableFuture<?> result) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
    while (!result.isDone() && System.nanoTime() - deadline < 0) {
      proposer.tick();
      Thread.onSpinWait();
    }
  }

  private static ByteString put(String key) {
    return new Command.Put(request(key)).encode();
  }

  private static PutRequest request(String key) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private record SentEntry(CommandBatch entry, CompletableFuture<SubmitResult> answer) {
    static final CommandResult DONE = new CommandResult.Success(ByteString.EMPTY, 1);

    AppliedEntry applied() {
      List<CommandResult> outcomes = entry.commands().stream().map(c -> DONE).toList();
      return new AppliedEntry(entry.id(), outcomes, List.of(), 0, LeaseChanges.NONE, false);
    }

    void apply(Proposer proposer) {
      long now = System.nanoTime();
      proposer.onApplied(applied(), now, now);
    }

    void applyAndAnswer(Proposer proposer) {
      answer.complete(SubmitResult.DONE);
      apply(proposer);
    }
  }

  private static final class FakeLeader implements ProposalTransport {
    final BlockingQueue<SentEntry> sent = new LinkedBlockingQueue<>();
    volatile boolean present = true;
    volatile String name = "l";

    /** Thrown once instead of sending. */
    volatile @Nullable Error failure;

    /** Thrown when somebody asks who leads. */
    volatile @Nullable Error unknowable;

    @Override
    public @Nullable String leader() {
      Error thrown = unknowable;
      if (thrown != null) {
        throw thrown;
      }
      return present ? name : null;
    }

    @Override
    public CompletableFuture<SubmitResult> send(String to, ByteString entry, long timeoutNanos) {
      Error thrown = failure;
      if (thrown != null) {
        failure = null;
        throw thrown;
      }
      CompletableFuture<SubmitResult> answer = new CompletableFuture<>();
      sent.add(new SentEntry(EntryCodec.decode(entry), answer));
      return answer;
    }

    /** Leader events until something is sent: one may come before the last answer was taken in. */
    SentEntry nextOf(Proposer proposer) throws InterruptedException {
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
