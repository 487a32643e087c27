package io.tidemark.tools.bench.report;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Latency statistics of a measurement window, in milliseconds. All are 0 if no operation completed.
 */
public record LatencySummary(
    double mean, double p50, double p90, double p99, double p999, double max) {

  /** Returns the fields with the names and order of the JSON report. */
  public Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("mean", ReportJson.round(mean, 3));
    json.put("p50", ReportJson.round(p50, 3));
    json.put("p90", ReportJson.round(p90, 3));
    json.put("p99", ReportJson.round(p99, 3));
    json.put("p99_9", ReportJson.round(p999, 3));
    json.put("max", ReportJson.round(max, 3));
    return json;
  }
}
