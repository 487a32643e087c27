package io.tidemark.raftcore.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CongestionDetectorTest {
  private static final long MILLI = 1_000_000;

  private final CongestionDetector congestion = new CongestionDetector();

  private boolean isFelt() {
    return congestion.holdsBack(0);
  }

  private void entries(int count, long nanos) {
    for (int n = 0; n < count; n++) {
      congestion.applied(nanos);
    }
  }

  @Test
  void slowEntriesAreNoneAsLongAsAllAre() {
    assertFalse(isFelt());
    entries(1, 80 * MILLI);
    assertFalse(isFelt());
    entries(1_000, 100 * MILLI);
    assertFalse(isFelt());
  }

  @Test
  void entriesThatTakeLongerThanOthersDidAreAndPassAgain() {
    entries(100, 2 * MILLI);
    entries(1, 6 * MILLI);
    assertFalse(isFelt(), "one late entry");
    entries(10, 6 * MILLI);
    assertTrue(isFelt());
    entries(10, 2 * MILLI);
    assertFalse(isFelt());
  }

  @Test
  void membersThatMovedApartForGoodAreNone() {
    entries(100, 2 * MILLI);
    entries(100, 50 * MILLI);
    assertTrue(isFelt());
    entries(60_000, 50 * MILLI);
    assertFalse(isFelt());
  }

  @Test
  void thePauseIsAPartOfWhatEntriesTakeAndNeverLong() {
    entries(100, 2 * MILLI);
    assertEquals(0, congestion.pauseNanos());
    entries(200, 8 * MILLI);
    assertEquals(2 * MILLI, congestion.pauseNanos(), 1);
    entries(1, 5_000 * MILLI);
    assertEquals(5 * MILLI, congestion.pauseNanos());
  }

  @Test
  void nobodyWaitsLongForAnEntryThatGotLost() {
    entries(100, 2 * MILLI);
    entries(100, 6 * MILLI);
    assertTrue(congestion.holdsBack(40 * MILLI));
    assertFalse(congestion.holdsBack(50 * MILLI));
  }
}
