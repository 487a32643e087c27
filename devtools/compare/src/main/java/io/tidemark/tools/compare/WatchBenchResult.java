package io.tidemark.tools.compare;

import io.tidemark.tools.chaos.MinMedianMax;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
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
    double clientMicros) {
  static final String HEADER =
      """
      | Watchers on a follower | Cost | etcd's cost over Tidemark's | p99 latency, ms | Events per response | Client CPU, µs |
      |---|---|---|---|---|---|""";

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

  /** Returns the Markdown rows that follow {@link #HEADER}. */
  static Stream<String> toRows(List<WatchBenchResult> runs) {
    return runs.stream()
        .map(WatchBenchResult::row)
        .distinct()
        .map(title -> toRow(runs.stream().filter(run -> run.row.equals(title)).toList()));
  }

  private static String toRow(List<WatchBenchResult> runs) {
    MinMedianMax ratio =
        MinMedianMax.ofRatios(
            values(runs, SystemUnderTest.ETCD, WatchBenchResult::cost),
            values(runs, SystemUnderTest.TIDEMARK, WatchBenchResult::cost));
    return "| %s | %s | %s | %s | %s | %s |"
        .formatted(
            runs.get(0).row,
            medians(runs, WatchBenchResult::cost),
            ratio.max() == 0 ? "-" : ratio.toText(),
            medians(runs, WatchBenchResult::p99Millis),
            medians(runs, WatchBenchResult::eventsPerResponse),
            medians(runs, WatchBenchResult::clientMicros));
  }

  private static String medians(
      List<WatchBenchResult> runs, Function<WatchBenchResult, Double> value) {
    return Stream.of(SystemUnderTest.ETCD, SystemUnderTest.TIDEMARK)
        .map(name -> MinMedianMax.of(values(runs, name, value)).median())
        .map(median -> median == 0 ? "-" : String.format(Locale.ROOT, "%,.1f", median))
        .collect(Collectors.joining(" / "));
  }

  static List<Double> values(
      List<WatchBenchResult> runs, String name, Function<WatchBenchResult, Double> value) {
    return runs.stream().filter(run -> run.system.equals(name)).map(value).toList();
  }
}
