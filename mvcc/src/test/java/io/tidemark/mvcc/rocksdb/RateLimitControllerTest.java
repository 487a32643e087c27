package io.tidemark.mvcc.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class RateLimitControllerTest {
  private final RateLimitController pace = new RateLimitController(2000);

  @Test
  void followsWhatIsWrittenAtOnceAndComesDownWithinSeconds() {
    assertEquals(100, pace.next(0, 0, 0));
    assertEquals(900, pace.next(400, 0, 0));
    assertEquals(500, pace.next(0, 0, 0));
    assertEquals(300, pace.next(0, 0, 0));
  }

  @Test
  void aLongMergeIsNoReasonToHurry() {
    for (int second = 0; second < 1000; second++) {
      assertEquals(200, pace.next(0, 12_000, 12));
    }
  }

  @Test
  void filesThatPileUpAreUpToTheCeiling() {
    assertEquals(200, pace.next(0, 0, 16));
    assertEquals(400, pace.next(0, 0, 20));
    assertEquals(2000, pace.next(0, 0, 100_000));
  }
}
