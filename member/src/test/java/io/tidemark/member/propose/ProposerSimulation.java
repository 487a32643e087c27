package io.tidemark.member.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One seeded schedule of a {@link Proposer} on a simulated clock. The network loses, delays and
 * repeats its entries and responses, leaders change, and its member lags, installs snapshots and
 * restarts. The proposer is woken and ticked only when it asks, so a forgotten request shows as a
 * proposal that never ends. Each command puts a key of its own, whose version counts its effects.
 */
final class ProposerSimulation {
  /** What a schedule has reached, to show that the checks are not idle. */
  enum Event {
    APPLIED,
    NOT_STARTED,
    UNKNOWN_AND_APPLIED,
    UNKNOWN_AND_NOT_APPLIED,
    DUPLICATE,
    OUTDATED,
    OVER_BUDGET,
    RESULT_FROM_SNAPSHOT
  }

  private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
  private static final Duration TIMEOUT = Duration.ofMillis(500);
  private static final long TICK_NANOS = 50 * MILLI;

  private record Task(long atNanos, long order, Runnable action) {}

  private final long seed;
  private final Random random;
  private final SimulatedCommitLog log;
  private final Multiset<Event> reached;
  private final Queue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::order));
  private final Map<PendingProposal, ByteString> keys = new LinkedHashMap<>();
  private final List<Flow> flows = new ArrayList<>();

  /** The committed entries that this member has yet to apply. */
  private final Queue<AppliedEntry> unapplied = new ArrayDeque<>();

  private long now;
  private long nextOrder;
  private long incarnation;
  private Proposer proposer;
  private @Nullable String leader = "a";

  /** The leader as this member knows it. */
  private @Nullable String knownLeader = "a";

  private double faultRate;
  private double compactionPressure;
  private long applyStalledUntil;

  ProposerSimulation(long seed, SimulatedCommitLog log, Multiset<Event> reached) {
    this.seed = seed;
    this.random = new Random(seed);
    this.log = log;
    this.reached = reached;
    this.proposer = newProposer();
    for (int n = 0; n < 3; n++) {
      flows.add(new Flow(new ClientAccount("client" + n), Priority.NORMAL));
    }
  }

  private Proposer newProposer() {
    // The member's ID is the seed, so that schedules can share a store.
    return new Proposer(
        new ProposerConfig(new BatchId(seed, ++incarnation, 0), 200, 2_000, 10_000, TIMEOUT),
        new ApplyState(
            () -> SimulatedCommitLog.LEVEL, () -> unapplied.size() > 1, () -> compactionPressure),
        now);
  }

  /** Proposes commands under faults and then without any, and checks all their outcomes. */
  void run(int commands) {
    faultRate = 0.02 + 0.3 * random.nextDouble();
    long atNanos = 0;
    for (int n = 0; n < commands; n++) {
      atNanos += random.nextInt(3) == 0 ? random.nextLong(20 * MILLI) : 0;
      after(atNanos, () -> propose(/* mayCancel= */ true));
      if (random.nextInt(25) == 0) {
        after(atNanos + random.nextLong(MILLI), this::injectFault);
      }
    }
    runUntilIdle();

    faultRate = 0;
    List<PendingProposal> healthy = new ArrayList<>();
    for (int n = 0; n < 20; n++) {
      after(random.nextLong(10 * MILLI), () -> healthy.add(propose(/* mayCancel= */ false)));
    }
    runUntilIdle();
    healthy.forEach(proposal -> assertInstanceOf(ProposalResult.Applied.class, proposal.result));
    assertEquals(new ProposerStats(0, 0), proposer.stats());
    keys.forEach(this::checkOutcome);
  }

  private void checkOutcome(PendingProposal proposal, ByteString key) {
    KeyValue kv = log.get(key);
    String name = key.toStringUtf8();
    assertTrue(kv == null || kv.getVersion() == 1, name + " was applied more than once");
    assertTrue(proposal.future.isDone(), name + " has no result");
    reached.add(
        switch (proposal.future.join()) {
          case ProposalResult.Applied(CommandResult result, _) -> {
            long revision = assertInstanceOf(CommandResult.Success.class, result).revision();
            assertEquals(kv == null ? 0 : kv.getModRevision(), revision, name + "'s revision");
            yield Event.APPLIED;
          }
          case ProposalResult.NotStarted _ -> {
            assertNull(kv, name + " was applied, although it was reported as not started");
            yield Event.NOT_STARTED;
          }
          case ProposalResult.Unknown _ ->
              kv == null ? Event.UNKNOWN_AND_NOT_APPLIED : Event.UNKNOWN_AND_APPLIED;
        });
  }

  private PendingProposal propose(boolean mayCancel) {
    ByteString key = ByteString.copyFromUtf8(seed + "/" + keys.size());
    PutRequest put = PutRequest.newBuilder().setKey(key).build();
    Command command =
        random.nextBoolean()
            ? Command.put(put)
            : Command.txn(
                TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                    .build());
    CallScope scope = new CallScope();
    PendingProposal proposal =
        PendingProposal.of(command, flows.get(random.nextInt(flows.size())), Runnable::run, scope);
    keys.put(proposal, key);
    if (mayCancel && random.nextInt(20) == 0) {
      after(random.nextLong(100 * MILLI), scope::close);
    }
    take(proposer, proposer.propose(proposal, now));
    return proposal;
  }

  private void take(Proposer from, List<ProposerAction> actions) {
    for (ProposerAction action : actions) {
      switch (action) {
        case ProposerAction.Wake(long delayNanos) -> wake(from, delayNanos);
        case ProposerAction.WakeOn _ -> wake(from, random.nextLong(MILLI));
        case ProposerAction.Tick _ ->
            after(TICK_NANOS, () -> take(from, from.tick(knownLeader, now)));
        case ProposerAction.Send(Attempt attempt, _, _) -> {
          send(from, attempt);
          after(random.nextLong(MILLI / 10), () -> take(from, from.onSent(now)));
        }
        case ProposerAction.Reject(PendingProposal proposal) -> deliver(List.of(proposal));
        case ProposerAction.Fail(List<PendingProposal> proposals) -> deliver(proposals);
        case ProposerAction.Complete completed -> {
          assertFalse(completed.large());
          deliver(completed.proposals());
          after(random.nextLong(5 * MILLI), () -> take(from, from.onDelivered(completed, now)));
        }
      }
    }
  }

  private void wake(Proposer from, long delayNanos) {
    after(delayNanos, () -> take(from, from.onWake(knownLeader, 1 + now / MILLI, now)));
  }

  private static void deliver(List<PendingProposal> proposals) {
    for (PendingProposal proposal : proposals) {
      assertFalse(proposal.future.isDone(), "a proposal got a second result");
      proposal.deliverResult();
    }
  }

  /** Only an attempt that is certain to append nothing may be reported as rejected. */
  private void send(Proposer from, Attempt attempt) {
    if (isFault()) { // The call breaks off. Its entry may never arrive, or arrive several times.
      for (int copies = random.nextInt(3); copies > 0; copies--) {
        after(delay(), () -> commit(attempt));
      }
      respond(from, attempt, SubmitResult.UNKNOWN);
      return;
    }
    after(
        delay(),
        () -> {
          boolean accepted = attempt.leader().equals(leader) && !isFault();
          if (accepted) {
            commit(attempt);
          }
          respond(from, attempt, accepted ? SubmitResult.APPLIED : SubmitResult.REJECTED);
        });
  }

  private void respond(Proposer from, Attempt attempt, SubmitResult result) {
    Attempt.Result received = new Attempt.Submitted(isFault() ? SubmitResult.UNKNOWN : result);
    after(
        delay(), () -> take(from, from.onResponse(attempt.id(), attempt.number(), received, now)));
  }

  private void commit(Attempt attempt) {
    boolean stored = log.storedResults(attempt.id()).isPresent();
    AppliedEntry entry = log.commit(attempt.entry().get());
    if (stored || entry.results().isEmpty()) {
      reached.add(stored ? Event.DUPLICATE : Event.OUTDATED);
    } else if (entry.results().contains(ProposalBatch.OVER_BUDGET)) {
      reached.add(Event.OVER_BUDGET);
    }
    unapplied.add(entry);
    after(Math.max(0, applyStalledUntil - now) + random.nextLong(MILLI), this::applyNext);
  }

  private void applyNext() {
    AppliedEntry entry = unapplied.poll();
    if (entry != null && proposer.isOwn(entry.id())) {
      take(proposer, proposer.onApplied(entry.id(), entry.results(), now - MILLI / 100, now));
    }
  }

  private void injectFault() {
    long nanos = random.nextLong(random.nextInt(5) == 0 ? 2 * TIMEOUT.toNanos() : 50 * MILLI);
    switch (random.nextInt(10)) {
      case 0, 1, 2 -> {
        setLeader(null);
        after(nanos, () -> setLeader(random.nextBoolean() ? "a" : "b"));
      }
      case 3, 4 -> applyStalledUntil = now + nanos;
      case 5, 6, 7 -> {
        applyStalledUntil = now + nanos;
        after(nanos, this::installSnapshot);
      }
      case 8 -> {
        compactionPressure = random.nextBoolean() ? 1 : random.nextDouble();
        after(nanos, () -> compactionPressure = 0);
      }
      default -> {
        take(proposer, proposer.stop());
        proposer = newProposer();
      }
    }
  }

  private void setLeader(@Nullable String next) {
    leader = next;
    after(
        delay(),
        () -> {
          knownLeader = leader;
          take(proposer, proposer.onLeaderEvent(knownLeader, now));
        });
  }

  private void installSnapshot() {
    unapplied.clear();
    log.reload();
    for (BatchId id : proposer.inFlightIds()) {
      log.storedResults(id)
          .ifPresent(results -> {
            reached.add(Event.RESULT_FROM_SNAPSHOT);
            take(proposer, proposer.onRestored(id, results, now));
          });
    }
  }

  private boolean isFault() {
    return random.nextDouble() < faultRate;
  }

  /** A message may be later than its timeout, and than the deduplicator's whole window. */
  private long delay() {
    return random.nextLong(
        random.nextDouble() < faultRate * faultRate ? 1 + (MILLI << random.nextInt(16)) : MILLI);
  }

  private void after(long nanos, Runnable action) {
    tasks.add(new Task(now + nanos, nextOrder++, action));
  }

  private void runUntilIdle() {
    while (!tasks.isEmpty()) {
      Task task = tasks.remove();
      now = task.atNanos();
      assertTrue(nextOrder < 10_000_000, "the proposer never comes to rest");
      task.action().run();
    }
  }
}
