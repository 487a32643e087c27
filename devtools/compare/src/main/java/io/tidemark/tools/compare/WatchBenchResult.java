package io.tidemark.tools.compare;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One run of the {@link WatchBenchRunner}. A number that does not apply to the row is 0.
 *
 * @param cost the member's CPU microseconds per event or watcher, or the seconds of a storm
 * @param p99Millis the time from a put to its event, or the latency of puts during a storm
 */
record WatchBenchResult(
    String row,
    String system,
    double cost,
    double p99Millis,
    double eventsPerResponse,
    double clientMicros)
    implements ResultTable.Run {
  /** Parses a line that {@code compareload} has printed. */
  static WatchBenchResult parse(String row, String system, String line) {
    double[] numbers =
        Arrays.stream(line.strip().split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
    return new WatchBenchResult(row, system, numbers[0], numbers[1], numbers[2], numbers[3]);
  }

  Map<String, Object> toJson() {
    return Map.of(
        "row",
        row,
        "system",
        system,
        "cost",
        cost,
        "p99_ms",
        p99Millis,
        "events_per_response",
        eventsPerResponse,
        "client_cpu_us",
        clientMicros);
  }

  @Override
  public boolean isEtcd() {
    return system.equals(SystemUnderTest.ETCD);
  }

  static List<WatchBenchResult> ofRow(List<WatchBenchResult> runs, String title) {
    return runs.stream().filter(run -> run.row.equals(title)).toList();
  }

  /** Returns the tables of the latency, the CPU time and the reconnect storm. */
  static String toTables(List<WatchBenchResult> runs) {
    ResultTable latency = new ResultTable("Time from a put to its event, p99");
    ResultTable cpu = new ResultTable("CPU time of the follower, per event or watcher");
    ResultTable storm = new ResultTable("Reconnect storm");
    for (String title : runs.stream().map(WatchBenchResult::row).distinct().toList()) {
      List<WatchBenchResult> row = ofRow(runs, title);
      if (title.equals(WatchBenchRunner.STORM)) {
        storm.addCost(title, "s", row, WatchBenchResult::cost);
        storm.addCost(
            "Latency of another client's puts, p99", "ms", row, WatchBenchResult::p99Millis);
        continue;
      }
      cpu.addCost(title, "µs", row, WatchBenchResult::cost);
      if (row.get(0).p99Millis > 0) {
        latency.addCost(title, "ms", row, WatchBenchResult::p99Millis);
      }
    }
    return Stream.of(latency, cpu, storm)
        .map(ResultTable::toMarkdownWithRatios)
        .collect(Collectors.joining("\n"));
  }
}
