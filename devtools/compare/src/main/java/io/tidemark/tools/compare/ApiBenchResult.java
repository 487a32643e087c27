package io.tidemark.tools.compare;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * One run of the {@link ApiBenchRunner}.
 *
 * @param millis the time of one operation
 * @param cpuMillis the member's CPU time per operation
 * @param checksum a checksum of the responses
 */
record ApiBenchResult(String row, String system, double millis, double cpuMillis, String checksum)
    implements ResultTable.Run {
  /** Parses a line that {@code compareload} has printed. */
  static ApiBenchResult parse(String row, String system, String line) {
    String[] fields = line.strip().split(" ", -1);
    return new ApiBenchResult(
        row, system, Double.parseDouble(fields[0]), Double.parseDouble(fields[1]), fields[2]);
  }

  Map<String, Object> toJson() {
    return Map.of("row", row, "system", system, "ms", millis, "server_cpu_ms", cpuMillis);
  }

  @Override
  public boolean isEtcd() {
    return system.equals(SystemUnderTest.ETCD);
  }

  static String toTable(List<ApiBenchResult> runs) {
    ResultTable table = new ResultTable("Lists and bulk operations");
    runs.stream()
        .collect(
            Collectors.groupingBy(ApiBenchResult::row, LinkedHashMap::new, Collectors.toList()))
        .forEach((title, row) -> table.addCost(title, "ms", row, ApiBenchResult::millis));
    return table.toMarkdownWithRatios();
  }
}
