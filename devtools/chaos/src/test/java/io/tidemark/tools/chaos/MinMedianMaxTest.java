package io.tidemark.tools.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

final class MinMedianMaxTest {
  @Test
  void medianOfOddCountIsMiddleValue() {
    assertEquals(new MinMedianMax(2, 1, 9), MinMedianMax.of(List.of(9.0, 1.0, 2.0)));
  }

  @Test
  void medianOfEvenCountIsMeanOfMiddleValues() {
    assertEquals(new MinMedianMax(2.5, 1, 9), MinMedianMax.of(List.of(9.0, 3.0, 2.0, 1.0)));
  }

  @Test
  void handlesSingleValueAndEmptyList() {
    assertEquals(new MinMedianMax(4, 4, 4), MinMedianMax.of(List.of(4.0)));
    assertEquals(new MinMedianMax(0, 0, 0), MinMedianMax.of(List.of()));
  }

  @Test
  void ratiosArePairedBeforeTheyAreSorted() {
    // The pairs are 30/10, 10/20 and 20/40. The ratio of the medians would be 1.
    assertEquals(
        new MinMedianMax(0.5, 0.5, 3),
        MinMedianMax.ofRatios(List.of(30.0, 10.0, 20.0), List.of(10.0, 20.0, 40.0)));
  }

  @Test
  void skipsZeroDenominatorsAndUnpairedValues() {
    assertEquals(
        new MinMedianMax(2, 2, 2),
        MinMedianMax.ofRatios(List.of(1.0, 2.0, 3.0), List.of(0.0, 1.0)));
  }

  @Test
  void formatsAsText() {
    MinMedianMax summary = new MinMedianMax(1.23456, 1, 2.005);
    assertEquals("1.23 (1.00-2.01)", summary.toText());
  }
}
