package io.tidemark.raftcore.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.settings.RaftLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PipelineTest {
  private static final long MINUTE = 60_000_000_000L;

  private final Deadlines deadlines = new Deadlines(Duration.ofMinutes(1));
  private final Backlog backlog = new Backlog();
  private final InFlight inFlight = new InFlight();
  private final Pipeline pipeline = new Pipeline(RaftLimits.defaults(1 << 20), backlog, inFlight);
  private long sequence = 1;

  /** An entry that was sent now. */
  private Batch entry(int commands) {
    List<Pending> pending = new ArrayList<>();
    for (int n = 0; n < commands; n++) {
      pending.add(deadlines.begin(ByteString.EMPTY, Runnable::run));
    }
    Batch batch = new Batch(sequence++, pending, 0);
    batch.sentNanos = System.nanoTime();
    return batch;
  }

  /** Entries that took longer and longer; the last ends in twenty minutes. */
  private void congested(int commands) {
    for (int n = 1; n <= 20; n++) {
      Batch batch = entry(commands);
      pipeline.applied(batch, batch.sentNanos + n * MINUTE);
    }
  }

  private long untilNext() {
    return pipeline.untilNext(sequence);
  }

  @Test
  void anIdleOneSendsAtOnceAndTwoAreOnTheirWay() {
    assertEquals(Pipeline.LATER, untilNext());
    backlog.add(deadlines.begin(ByteString.EMPTY, Runnable::run));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(0, untilNext());
    inFlight.add(entry(1));
    assertEquals(Pipeline.LATER, untilNext());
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
    assertEquals(Pipeline.LATER, untilNext());
  }
}
