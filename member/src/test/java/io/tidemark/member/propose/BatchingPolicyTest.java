package io.tidemark.member.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.Flow;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchingPolicyTest {
  private static final long MINUTE = 60_000_000_000L;

  private final ProposalQueue queue = new ProposalQueue();
  private final InFlightBatches inFlight = new InFlightBatches();
  private final BatchingPolicy policy =
      new BatchingPolicy(RaftLimits.defaults(), queue, inFlight, new WriteThrottle());
  private long sequence = 1;

  private PendingProposal proposal() {
    return new PendingProposal(
        new Command.Put(PutRequest.getDefaultInstance()),
        0,
        new ApplyWork(1, 0),
        Flow.INTERNAL,
        Runnable::run,
        new CallScope());
  }

  /** Returns a batch that has just been sent. */
  private ProposalBatch entry(int commands) {
    List<PendingProposal> proposals = new ArrayList<>();
    for (int n = 0; n < commands; n++) {
      proposals.add(proposal());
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
    queue.add(proposal());
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(BatchingPolicy.BLOCKED, untilNext());
  }

  @Test
  void lingersUnderCongestion() {
    simulateCongestion(2);
    queue.add(proposal());
    long wait = untilNext();
    assertTrue(wait > 15 * MINUTE && wait < 21 * MINUTE, () -> "waits " + wait);
    for (int n = 0; n < 63; n++) {
      queue.add(proposal());
    }
    assertEquals(0, untilNext(), "a deep queue does not linger");
  }

  /**
   * Returns the size of the next batch after many round trips through a pipeline with the given
   * minimum latency and throughput.
   */
  private long settledBatchBytes(long minLatencyNanos, double bytesPerNano) {
    for (int n = 0; n < 64; n++) {
      queue.add(proposal());
    }
    for (int round = 0; round < 100; round++) {
      ProposalBatch last;
      do {
        last = new ProposalBatch(sequence++, List.of(), policy.maxBatchBytes());
        inFlight.add(last);
      } while (untilNext() == 0);
      inFlight.all().forEach(inFlight::remove);
      policy.onApplied(
          last,
          last.sentNanos + Math.max(minLatencyNanos, (long) (last.bytesInFlight / bytesPerNano)));
    }
    return policy.maxBatchBytes();
  }

  @ParameterizedTest(name = "{0} ms, {1} MB/s")
  @CsvSource({"1, 10, 524288", "1, 200, 827680", "40, 40, 600000", "1, 2000, 1048576"})
  void bytesInFlightFollowTheBandwidthDelayProduct(long millis, double megabytes, double expected) {
    policy.onApplied(new ProposalBatch(0, List.of(), 0), millis * 1_000_000);
    assertEquals(
        expected, (double) settledBatchBytes(millis * 1_000_000, megabytes / 1000), expected / 100);
  }

  @ParameterizedTest(name = "latency {0} ms, {1} ms in flight")
  @CsvSource({"1, 10, true", "1, 12, false", "80, 100, true", "80, 120, false"})
  void applyTimeInFlightFollowsTheLatency(long latencyMillis, long applyMillis, boolean sends) {
    policy.onApplied(new ProposalBatch(0, List.of(), 0), latencyMillis * 1_000_000);
    ProposalBatch costly = entry(1);
    costly.applyNanos = applyMillis * 1_000_000;
    inFlight.add(costly);
    queue.add(proposal());
    assertEquals(sends ? 0 : BatchingPolicy.BLOCKED, untilNext());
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
    queue.add(proposal());
    inFlight.add(entry(1));
    assertEquals(BatchingPolicy.BLOCKED, untilNext());
  }
}
