package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.compare.RecoveryResult.Restart;
import io.tidemark.tools.compare.RecoveryResult.Steady;
import io.tidemark.tools.compare.RecoveryResult.Window;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class FullComparisonTest {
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
        new FullComparison(
                "", Map.of(), Map.of(), watches, recoveries, List.of(), List.of(), List.of())
            .summary()
            .lines()
            .skip(2)
            .map(line -> line.substring(line.indexOf(" | ") + 1))
            .toList();

    assertEquals(
        List.of(
            "| 17 ms | 17 ms |",
            "| **50 ms** | 1,200 ms |",
            "| - | - |",
            "| 1,078 ms | **403 ms** |",
            "| 1.5 s | 1.5 s |",
            "| **30 MiB** | 231 MiB |"),
        cells);
  }

  private static RecoveryResult recovery(String name, long mebibytes, double outageMillis) {
    Steady steady = new Steady(new Window(4.2, 17, 0, 20), 250, 0, mebibytes << 20);
    return new RecoveryResult(
        new SystemUnderTest(name, name),
        steady,
        new Restart(steady.window(), 9),
        new Window(5, 900, 3, outageMillis),
        1_500);
  }
}
