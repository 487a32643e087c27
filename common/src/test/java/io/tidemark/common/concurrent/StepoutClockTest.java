package io.tidemark.common.concurrent;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.StringJoiner;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StepoutClockTest {
  /** The errors in seconds of the wall clock and of the result, at readings 20 s apart. */
  @ParameterizedTest
  @CsvSource({
    "-17 -17 0 -17 0, 0 0 0 0 0",
    "-17 -17 -17 -17 0, 0 0 -17 -17 0",
    "17 17 17 17 0 -17, 17 17 17 17 0 0",
    "-61 0, -61 0",
    "-2 -4 -6, -2 -4 -6"
  })
  void ignoresOnlyASmallAndBriefStepBack(String wall, String expected) {
    StepoutClock clock = new StepoutClock(-5, 0);
    StringJoiner errors = new StringJoiner(" ");
    long now = 0;
    for (String error : wall.split(" ", -1)) {
      now += 20_000;
      errors.add(
          Long.toString((clock.read(now - 5, now + 1000 * Long.parseLong(error)) - now) / 1000));
    }
    assertEquals(expected, errors.toString());
  }
}
