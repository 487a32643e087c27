package io.tidemark.member.propose;

import static io.tidemark.member.propose.BatchingPolicy.BLOCKED;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.Flow;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.ProposalDeduplicator;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchingPolicyTest {
  private static final long LINGER_NANOS = Linger.MIN_NANOS;
  private static final int MAX_BYTES = 1000;
  private static final int COMMAND_BYTES = 10;

  private final ProposalQueue queue = new ProposalQueue();
  private final InFlightBatches inFlight = new InFlightBatches();
  private final Linger linger = new Linger();
  private boolean applyBacklog;
  private final BatchingPolicy policy =
      new BatchingPolicy(
          new ProposerConfig(new BatchId(1, 1, 0), 100, MAX_BYTES, MAX_BYTES, Duration.ZERO),
          queue,
          inFlight,
          new WriteThrottle(0),
          linger,
          () -> applyBacklog);
  private long sequence = 1;
  private long now = 1;

  @Test
  void sendsAtOnceWithNothingInFlight() {
    assertEquals(BLOCKED, untilNext());
    queueCommand();
    inFlight.remove(send(1, 0));
    applyBacklog = true;
    assertEquals(0, untilNext());
  }

  @Test
  void lingersAfterEachEntryUntilTheDeduplicationWindowIsFull() {
    queueCommand();
    for (int n = 1; n < ProposalDeduplicator.WINDOW_SIZE; n++) {
      send(1, 0);
      assertEquals(LINGER_NANOS, untilNext());
      now += LINGER_NANOS;
      assertEquals(0, untilNext());
    }
    send(1, 0);
    assertEquals(BLOCKED, untilNext());
  }

  @Test
  void lingersForAsLongAsThePreviousEntryTakesToApply() {
    queueCommand();
    send(1, 10 * LINGER_NANOS);
    now += LINGER_NANOS;
    assertEquals(9 * LINGER_NANOS, untilNext());
  }

  @Test
  void lingerFollowsTheLocalTimeOfMostEntries() {
    queueCommand();
    send(1, 0);
    for (long local : new long[] {5_000_000, 1_000_000_000, 1_000_000, 10_000}) {
      recordLocalTime(local);
      long expected = Math.clamp(Linger.FACTOR * local, Linger.MIN_NANOS, Linger.MAX_NANOS);
      assertEquals(expected, untilNext());
    }
    linger.record(Duration.ofMinutes(1).toNanos());
    assertEquals(LINGER_NANOS * 9 / 8, untilNext(), "after a single pause");
  }

  @Test
  void fullBatchesHaveTheShortestLinger() {
    recordLocalTime(5_000_000);
    queueCommand();
    send(1, 0).leftCommandsQueued = true;
    assertEquals(LINGER_NANOS, untilNext());
    send(1, 0);
    assertEquals(linger.nanos(), untilNext());
    while (queue.bytes() < 100) {
      queueCommand();
    }
    assertEquals(LINGER_NANOS, untilNext());
  }

  @Test
  void lingersWhileCommittedEntriesWaitToBeApplied() {
    queueCommand();
    send(1, 0);
    now += 100 * LINGER_NANOS;
    applyBacklog = true;
    assertEquals(LINGER_NANOS, untilNext());
    applyBacklog = false;
    assertEquals(0, untilNext());
  }

  @Test
  void limitsTheBytesInFlight() {
    queueCommand();
    send(MAX_BYTES - COMMAND_BYTES, 0);
    assertEquals(LINGER_NANOS, untilNext());
    send(1, 0);
    assertEquals(BLOCKED, untilNext());
  }

  @Test
  void gathersCommandsWhileNoLeaderAcceptsThePreviousEntry() {
    queueCommand();
    send(1, 0).onSubmitResult(SubmitResult.REJECTED);
    assertEquals(BLOCKED, untilNext());
  }

  private void recordLocalTime(long nanos) {
    for (int entry = 0; entry < 50; entry++) {
      linger.record(nanos);
    }
  }

  private void queueCommand() {
    queue.add(
        new PendingProposal(
            Command.put(PutRequest.getDefaultInstance()),
            COMMAND_BYTES,
            new ApplyWork(1, 0),
            Flow.INTERNAL,
            Runnable::run,
            new CallScope()));
  }

  private ProposalBatch send(long bytes, long applyNanos) {
    ProposalBatch batch =
        new ProposalBatch(new BatchId(1, 1, sequence++), List.of(), bytes, applyNanos);
    batch.startAttempt("leader", 0, now);
    inFlight.add(batch);
    return batch;
  }

  private long untilNext() {
    return policy.nanosUntilNextBatch(sequence, now);
  }
}
