package io.tidemark.tools.compare;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * One run of the {@link SiteBenchRunner}.
 *
 * @param millis the mean time of one operation
 */
record SiteBenchResult(Site site, String row, String system, double millis)
    implements ResultTable.Run {
  Map<String, Object> toJson() {
    return Map.of("site", site.name(), "row", row, "system", system, "ms", millis);
  }

  @Override
  public boolean isEtcd() {
    return system.equals(SystemUnderTest.ETCD);
  }

  /** Returns one table for each site. */
  static String toTables(List<SiteBenchResult> runs) {
    Map<Site, ResultTable> tables = new LinkedHashMap<>();
    for (List<SiteBenchResult> row :
        runs.stream()
            .collect(
                Collectors.groupingBy(
                    run -> List.of(run.site, run.row), LinkedHashMap::new, Collectors.toList()))
            .values()) {
      tables
          .computeIfAbsent(row.get(0).site, site -> new ResultTable(site.title))
          .addCost(row.get(0).row, "ms", row, SiteBenchResult::millis);
    }
    return tables.values().stream()
        .map(ResultTable::toMarkdownWithRatios)
        .collect(Collectors.joining("\n"));
  }
}
