package io.tidemark.tools.compare;

import io.tidemark.tools.chaos.MinMedianMax;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One run of the {@link ApiBenchRunner}.
 *
 * @param millis the time of one operation
 * @param cpuMillis the member's CPU time per operation
 * @param checksum a checksum of the responses
 */
record ApiBenchResult(String row, String system, double millis, double cpuMillis, String checksum) {
  private static final String HEADER =
      """
      | Lists and bulk operations | Time, ms | etcd's time over Tidemark's | Server CPU, ms |
      |---|---|---|---|
      """;

  /** Parses a line that {@code compareload} has printed. */
  static ApiBenchResult parse(String row, String system, String line) {
    String[] fields = line.strip().split(" ", -1);
    return new ApiBenchResult(
        row, system, Double.parseDouble(fields[0]), Double.parseDouble(fields[1]), fields[2]);
  }

  Map<String, Object> toJson() {
    return Map.of("row", row, "system", system, "ms", millis, "server_cpu_ms", cpuMillis);
  }

  static String toTable(List<ApiBenchResult> runs) {
    return runs.stream()
        .map(ApiBenchResult::row)
        .distinct()
        .map(title -> toRow(runs.stream().filter(run -> run.row.equals(title)).toList()))
        .collect(Collectors.joining("\n", HEADER, "\n"));
  }

  private static String toRow(List<ApiBenchResult> runs) {
    MinMedianMax ratio =
        MinMedianMax.ofRatios(
            values(runs, SystemUnderTest.ETCD, ApiBenchResult::millis),
            values(runs, SystemUnderTest.TIDEMARK, ApiBenchResult::millis));
    return "| %s | %s | %s | %s |"
        .formatted(
            runs.get(0).row,
            medians(runs, ApiBenchResult::millis),
            ratio.max() == 0 ? "-" : ratio.toText(),
            medians(runs, ApiBenchResult::cpuMillis));
  }

  private static String medians(List<ApiBenchResult> runs, Function<ApiBenchResult, Double> value) {
    return Stream.of(SystemUnderTest.ETCD, SystemUnderTest.TIDEMARK)
        .map(name -> MinMedianMax.of(values(runs, name, value)).median())
        .map(median -> median == 0 ? "-" : String.format(Locale.ROOT, "%,.1f", median))
        .collect(Collectors.joining(" / "));
  }

  private static List<Double> values(
      List<ApiBenchResult> runs, String name, Function<ApiBenchResult, Double> value) {
    return runs.stream().filter(run -> run.system.equals(name)).map(value).toList();
  }
}
