package io.tidemark.raftcore.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.config.RaftLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchingPolicyTest {
  private static final long MINUTE = 60_000_000_000L;

  private final ProposalDeadlines deadlines = new ProposalDeadlines(Duration.ofMinutes(1));
  private final ProposalQueue queue = new ProposalQueue();
  private final InFlightBatches inFlight = new InFlightBatches();
  private final BatchingPolicy policy =
      new BatchingPolicy(
          RaftLimits.defaults(1 << 20), queue, inFlight, new WriteThrottle(Duration.ZERO));
  private long sequence = 1;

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
    queue.add(deadlines.register(ByteString.EMPTY, Runnable::run));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(BatchingPolicy.BLOCKED, untilNext());
  }

  @Test
  void lingersUnderCongestion() {
    simulateCongestion(2);
    queue.add(deadlines.register(ByteString.EMPTY, Runnable::run));
    long wait = untilNext();
    assertTrue(wait > 15 * MINUTE && wait < 21 * MINUTE, () -> "waits " + wait);
    for (int n = 0; n < 63; n++) {
      queue.add(deadlines.register(ByteString.EMPTY, Runnable::run));
    }
    assertEquals(0, untilNext(), "a deep queue does not linger");
  }

  @Test
  void allowsOneInFlightUnderCongestion() {
    simulateCongestion(1);
    queue.add(deadlines.register(ByteString.EMPTY, Runnable::run));
    inFlight.add(entry(1));
    assertEquals(BatchingPolicy.BLOCKED, untilNext());
  }
}
