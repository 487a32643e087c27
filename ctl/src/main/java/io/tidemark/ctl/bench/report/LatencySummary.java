package io.tidemark.ctl.bench.report;

import java.util.LinkedHashMap;
import java.util.Map;

/** Percentiles of a measured window, in milliseconds; all 0 when nothing completed. */
public record LatencySummary(
    double mean, double p50, double p90, double p99, double p999, double max) {

  /** In the order and with the names of the JSON report. */
  public Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("mean", ReportJson.rounded(mean, 3));
    json.put("p50", ReportJson.rounded(p50, 3));
    json.put("p90", ReportJson.rounded(p90, 3));
    json.put("p99", ReportJson.rounded(p99, 3));
    json.put("p99_9", ReportJson.rounded(p999, 3));
    json.put("max", ReportJson.rounded(max, 3));
    return json;
  }
}
