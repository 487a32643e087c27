package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests when a leader's disk is reported as stalled. */
final class LogStallDetectorTest {
  private final LogStallDetector detector = new LogStallDetector(Duration.ofNanos(1000));

  @Test
  void reportsOncePerTimeoutWhileBehindWithoutProgress() {
    assertFalse(detector.checkStalled(5000, 7, true));
    assertFalse(detector.checkStalled(5999, 7, true));
    assertTrue(detector.checkStalled(6000, 7, true));
    assertFalse(detector.checkStalled(6999, 7, true));
    assertTrue(detector.checkStalled(7000, 7, true));
  }

  @Test
  void progressRestartsTheTimeout() {
    assertFalse(detector.checkStalled(0, 7, true));
    assertFalse(detector.checkStalled(1000, 8, true));
    assertFalse(detector.checkStalled(1999, 8, true));
    assertTrue(detector.checkStalled(2000, 8, true));
  }

  @Test
  void timeDuringWhichNoQuorumIsAheadDoesNotCount() {
    assertFalse(detector.checkStalled(0, 7, true));
    assertFalse(detector.checkStalled(1000, 7, false));
    assertFalse(detector.checkStalled(9000, 7, true));
    assertTrue(detector.checkStalled(10_000, 7, true));
  }
}
