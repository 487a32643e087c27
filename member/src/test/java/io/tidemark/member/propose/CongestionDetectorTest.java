package io.tidemark.member.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CongestionDetectorTest {
  private static final long MILLI = 1_000_000;

  private final CongestionDetector congestion = new CongestionDetector();

  private boolean isCongested() {
    return congestion.shouldWaitForInFlight(0);
  }

  private void recordEntries(int count, long nanos) {
    for (int n = 0; n < count; n++) {
      congestion.recordLatency(nanos);
    }
  }

  @Test
  void uniformlyHighLatencyIsNotCongestion() {
    assertFalse(isCongested());
    recordEntries(1, 80 * MILLI);
    assertFalse(isCongested());
    recordEntries(1_000, 100 * MILLI);
    assertFalse(isCongested());
  }

  @Test
  void detectsLatencyIncreaseAndRecovery() {
    recordEntries(100, 2 * MILLI);
    recordEntries(1, 6 * MILLI);
    assertFalse(isCongested(), "one late entry");
    recordEntries(10, 6 * MILLI);
    assertTrue(isCongested());
    recordEntries(10, 2 * MILLI);
    assertFalse(isCongested());
  }

  @Test
  void adaptsToPermanentLatencyIncrease() {
    recordEntries(100, 2 * MILLI);
    recordEntries(100, 50 * MILLI);
    assertTrue(isCongested());
    recordEntries(60_000, 50 * MILLI);
    assertFalse(isCongested());
  }

  @Test
  void lingerIsBoundedFractionOfLatency() {
    recordEntries(100, 2 * MILLI);
    assertEquals(0, congestion.lingerNanos());
    recordEntries(200, 8 * MILLI);
    assertEquals(2 * MILLI, congestion.lingerNanos(), 1);
    recordEntries(1, 5_000 * MILLI);
    assertEquals(5 * MILLI, congestion.lingerNanos());
  }

  @Test
  void stopsWaitingForStalledEntry() {
    recordEntries(100, 2 * MILLI);
    recordEntries(100, 6 * MILLI);
    assertTrue(congestion.shouldWaitForInFlight(40 * MILLI));
    assertFalse(congestion.shouldWaitForInFlight(50 * MILLI));
  }
}
