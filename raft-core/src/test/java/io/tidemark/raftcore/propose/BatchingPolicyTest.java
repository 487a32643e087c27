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
  private final ProposalQueue backlog = new ProposalQueue();
  private final InFlightBatches inFlight = new InFlightBatches();
  private final BatchingPolicy pipeline =
      new BatchingPolicy(RaftLimits.defaults(1 << 20), backlog, inFlight);
  private long sequence = 1;

  /** An entry that was sent now. */
  private ProposalBatch entry(int commands) {
    List<PendingProposal> pending = new ArrayList<>();
    for (int n = 0; n < commands; n++) {
      pending.add(deadlines.begin(ByteString.EMPTY, Runnable::run));
    }
    ProposalBatch batch = new ProposalBatch(sequence++, pending, 0);
    batch.sentNanos = System.nanoTime();
    return batch;
  }

  /** Entries that took longer and longer; the last ends in twenty minutes. */
  private void congested(int commands) {
    for (int n = 1; n <= 20; n++) {
      ProposalBatch batch = entry(commands);
      pipeline.applied(batch, batch.sentNanos + n * MINUTE);
    }
  }

  private long untilNext() {
    return pipeline.untilNext(sequence);
  }

  @Test
  void anIdleOneSendsAtOnceAndTwoAreOnTheirWay() {
    assertEquals(BatchingPolicy.LATER, untilNext());
    backlog.add(deadlines.begin(ByteString.EMPTY, Runnable::run));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(BatchingPolicy.LATER, untilNext());
  }

  @Test
  void underCongestionTheNextEntryWaitsForCompany() {
    congested(2);
    backlog.add(deadlines.begin(ByteString.EMPTY, Runnable::run));
    long wait = untilNext();
    assertTrue(wait > 15 * MINUTE && wait < 21 * MINUTE, () -> "waits " + wait);
    for (int n = 0; n < 63; n++) {
      backlog.add(deadlines.begin(ByteString.EMPTY, Runnable::run));
    }
    assertEquals(0, untilNext(), "there is enough of it");
  }

  @Test
  void underCongestionOneIsOnItsWay() {
    congested(1);
    backlog.add(deadlines.begin(ByteString.EMPTY, Runnable::run));
    inFlight.add(entry(1));
    assertEquals(BatchingPolicy.LATER, untilNext());
  }
}
