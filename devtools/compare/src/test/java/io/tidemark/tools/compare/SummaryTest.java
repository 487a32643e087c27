package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.compare.RecoveryResult.Steady;
import io.tidemark.tools.compare.RecoveryResult.Window;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SummaryTest {
  @Test
  void showsMediansWithTheBetterOneInBold() {
    String row = WatchBenchRunner.MULTIPLEXED.title();
    List<WatchBenchResult> watches =
        List.of(
            new WatchBenchResult(row, SystemUnderTest.ETCD, 12.6, 50, 1, 1),
            new WatchBenchResult(row, SystemUnderTest.TIDEMARK, 2.9, 1_200, 1, 1),
            new WatchBenchResult(row, SystemUnderTest.TIDEMARK, 9, 1_000, 1, 1),
            new WatchBenchResult(row, SystemUnderTest.TIDEMARK, 1, 9_000, 1, 1));
    List<RecoveryResult> recoveries =
        List.of(
            recovery(SystemUnderTest.ETCD, 30, 1_078),
            recovery(SystemUnderTest.TIDEMARK, 231, 403));

    List<String> cells =
        Summary.toMarkdown(new ComparisonReport("", List.of(), recoveries, watches))
            .lines()
            .skip(4)
            .map(line -> line.substring(line.indexOf(" | ") + 1))
            .toList();

    assertEquals(
        List.of(
            "| 12.6 / **50** | **2.9** / 1,200 |",
            "| - / - | - / - |",
            "| - / - | - / - |",
            "| 4.2 / 17 / 250 | 4.2 / 17 / 250 |",
            "| 1,078 / 3 / 1.5 | **403** / 3 / 1.5 |",
            "| **30** / 300 | 231 / 300 |"),
        cells);
  }

  private static RecoveryResult recovery(String name, long idleMebibytes, double outageMillis) {
    Steady steady = new Steady(new Window(4.2, 17, 0, 20), 250, idleMebibytes << 20, 300 << 20);
    return new RecoveryResult(
        new SystemUnderTest(name, name), steady, null, new Window(5, 900, 3, outageMillis), 1_500);
  }
}
