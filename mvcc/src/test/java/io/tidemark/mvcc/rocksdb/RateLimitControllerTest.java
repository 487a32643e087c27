package io.tidemark.mvcc.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RateLimitControllerTest {
  private final RateLimitController controller = new RateLimitController(2000);

  @Test
  void rateRisesImmediatelyAndDecaysWithinSeconds() {
    assertEquals(100, controller.nextRate(0, 0, 0));
    assertEquals(900, controller.nextRate(400, 0, 0));
    assertEquals(500, controller.nextRate(0, 0, 0));
    assertEquals(300, controller.nextRate(0, 0, 0));
  }

  @Test
  void longCompactionDoesNotRaiseTheRate() {
    for (int second = 0; second < 1000; second++) {
      assertEquals(200, controller.nextRate(0, 12_000, 12));
    }
  }

  @Test
  void level0BacklogRaisesTheRateUpToTheMaximum() {
    assertEquals(200, controller.nextRate(0, 0, 16));
    assertEquals(400, controller.nextRate(0, 0, 20));
    assertEquals(2000, controller.nextRate(0, 0, 100_000));
  }

  /** The sizes are in MiB. */
  @ParameterizedTest
  @CsvSource({
    "128, 1024, 0",
    "192, 1024, 0.5",
    "256, 1024, 1",
    "8192, 1000000, 0",
    "12288, 1000000, 0.5"
  })
  void backlogIsLimitedByTheSizeOfTheVolume(long pending, long volume, double pressure) {
    assertEquals(pressure, RateLimitController.pressure(0, pending << 20, volume << 20));
  }
}
