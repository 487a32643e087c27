package io.tidemark.raftcore.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.flow.ClientAccount;
import io.tidemark.api.flow.Flow;
import io.tidemark.api.flow.Priority;
import io.tidemark.raftcore.config.RaftLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchingPolicyTest {
  private static final long MINUTE = 60_000_000_000L;

  private final ProposalDeadlines deadlines = new ProposalDeadlines(Duration.ofMinutes(1));
  private final ProposalQueue queue = new ProposalQueue();
  private final InFlightBatches inFlight = new InFlightBatches();
  private final BatchingPolicy policy =
      new BatchingPolicy(
          RaftLimits.defaults(1 << 20), queue, inFlight, new WriteThrottle(Duration.ZERO));
  private final Flow busy = new Flow(new ClientAccount("busy"), Priority.NORMAL);
  private Flow other = new Flow(new ClientAccount("other"), Priority.NORMAL);
  private long sequence = 1;

  /** What a second client proposes beside each MiB of the busy one. */
  private long otherBytes = 100;

  /** Returns a batch that has just been sent. */
  private ProposalBatch entry(int commands) {
    List<PendingProposal> proposals = new ArrayList<>();
    for (int n = 0; n < commands; n++) {
      proposals.add(deadlines.register(ByteString.EMPTY, Runnable::run));
    }
    ProposalBatch batch = new ProposalBatch(sequence++, proposals, 0);
    batch.sentNanos = System.nanoTime();
    return batch;
  }

  /** Records entries with increasing latency. The last one finishes 20 minutes from now. */
  private void simulateCongestion(int commands) {
    for (int n = 1; n <= 20; n++) {
      ProposalBatch batch = entry(commands);
      policy.onApplied(batch, batch.sentNanos + n * MINUTE);
    }
  }

  private long untilNext() {
    return policy.nanosUntilNextBatch(sequence);
  }

  @Test
  void sendsImmediatelyWithUpToTwoInFlight() {
    assertEquals(BatchingPolicy.BLOCKED, untilNext());
    queue.add(Flow.INTERNAL, deadlines.register(ByteString.EMPTY, Runnable::run));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(BatchingPolicy.BLOCKED, untilNext());
  }

  @Test
  void lingersUnderCongestion() {
    simulateCongestion(2);
    queue.add(Flow.INTERNAL, deadlines.register(ByteString.EMPTY, Runnable::run));
    long wait = untilNext();
    assertTrue(wait > 15 * MINUTE && wait < 21 * MINUTE, () -> "waits " + wait);
    for (int n = 0; n < 63; n++) {
      queue.add(Flow.INTERNAL, deadlines.register(ByteString.EMPTY, Runnable::run));
    }
    assertEquals(0, untilNext(), "a deep queue does not linger");
  }

  /**
   * Returns the size of the next batch after many round trips through a pipeline with the given
   * minimum latency and throughput.
   */
  private long settledBatchBytes(long minLatencyNanos, double bytesPerNano) {
    for (int n = 0; n < 64; n++) {
      queue.add(Flow.INTERNAL, deadlines.register(ByteString.EMPTY, Runnable::run));
    }
    policy.onQueued(busy, 1 << 20, 0);
    policy.onQueued(other, otherBytes, 0);
    policy.onQueued(busy, 1 << 20, 1_000_000_000);
    for (int round = 0; round < 100; round++) {
      ProposalBatch last;
      do {
        last = new ProposalBatch(sequence++, List.of(), policy.maxBatchBytes());
        inFlight.add(last);
        last.bytesInFlight = inFlight.bytes();
      } while (untilNext() == 0);
      inFlight.all().forEach(inFlight::remove);
      policy.onApplied(
          last,
          last.sentNanos + Math.max(minLatencyNanos, (long) (last.bytesInFlight / bytesPerNano)));
    }
    return policy.maxBatchBytes();
  }

  @ParameterizedTest(name = "{0} ms, {1} MB/s")
  @CsvSource({"1, 10, 262144", "1, 200, 663840", "40, 40, 600000", "1, 2000, 1048576"})
  void bytesInFlightFollowTheBandwidthDelayProduct(long millis, double megabytes, double expected) {
    policy.onApplied(new ProposalBatch(0, List.of(), 0), millis * 1_000_000);
    assertEquals(
        expected, (double) settledBatchBytes(millis * 1_000_000, megabytes / 1000), expected / 100);
  }

  @Test
  void windowDoesNotApplyToEqualClients() {
    otherBytes = 1 << 19;
    assertEquals(1 << 20, settledBatchBytes(1_000_000, 0.01));
  }

  @Test
  void windowAppliesToAnotherPriorityOfTheSameClient() {
    other = new Flow(busy.client(), Priority.HIGH);
    assertEquals(256 << 10, settledBatchBytes(1_000_000, 0.01));
  }

  @Test
  void windowEndsWhenTheLightClientHasLeft() {
    assertEquals(256 << 10, settledBatchBytes(1_000_000, 0.01));
    policy.onQueued(busy, 1 << 20, MINUTE);
    assertEquals(1 << 20, policy.maxBatchBytes());
  }

  @Test
  void windowRecoversWhenTheBaseLatencyRises() {
    policy.onApplied(new ProposalBatch(0, List.of(), 0), 1_000_000);
    settledBatchBytes(1_000_000, 0.2);
    assertEquals(1 << 20, settledBatchBytes(100_000_000, 0.2));
  }

  @Test
  void allowsOneInFlightUnderCongestion() {
    simulateCongestion(1);
    queue.add(Flow.INTERNAL, deadlines.register(ByteString.EMPTY, Runnable::run));
    inFlight.add(entry(1));
    assertEquals(BatchingPolicy.BLOCKED, untilNext());
  }
}
