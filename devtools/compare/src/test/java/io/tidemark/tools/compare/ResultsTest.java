package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

final class ResultsTest {
  private static final SystemUnderTest ETCD = new SystemUnderTest(SystemUnderTest.ETCD, "");
  private static final SystemUnderTest TIDEMARK = new SystemUnderTest(SystemUnderTest.TIDEMARK, "");
  private static final Measure TIME = Measure.cost("Costs", "Time", "ms");
  private static final Measure RATE = Measure.rate("Rates", "Puts");

  private final Results results = new Results(new PrintWriter(new StringWriter()));

  @Test
  void showsTheBetterMedianInBoldIfThatSystemAlsoWonMostPairs() {
    addPairs(TIME, 10, 5, 10, 2.5, 10, 20);
    addPairs(RATE, 1000, 3000);
    addPairs(Measure.cost("Costs", "Unclear", "s"), 1, 2, 5, 6, 9, 3);

    assertEquals(
        """
        | Costs | etcd | Tidemark | Tidemark ÷ etcd | Range |
        |---|---|---|---|---|
        | Time | 10 ms | **5 ms** | 0.50 | 0.25 to 2.00 |
        | Unclear | 5 s | 3 s | 1.20 | 0.33 to 2.00 |

        | Rates | etcd | Tidemark | Tidemark ÷ etcd | Range |
        |---|---|---|---|---|
        | Puts | 1,000 | **3,000** | 3.00 | 3.00 to 3.00 |
        """,
        results.toMarkdown());
  }

  @Test
  void marksASystemThatWasNotMeasured() {
    results.add(TIME, ETCD, 12.6);

    assertEquals(
        "| " + TIME.title() + " | 12.6 ms | - | - | - |",
        results.toMarkdown().lines().toList().getLast());
  }

  private void addPairs(Measure measure, double... values) {
    for (int i = 0; i < values.length; i++) {
      results.add(measure, i % 2 == 0 ? ETCD : TIDEMARK, values[i]);
    }
  }
}
