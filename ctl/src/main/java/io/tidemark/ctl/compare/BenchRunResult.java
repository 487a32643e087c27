package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.ReportJson;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One measured run of one contender.
 *
 * @param serverCpuSeconds processor time of all members in the window
 * @param serverRssBytes resident memory of all members when the window closed
 * @param idleClusterCpuSeconds processor time of the waiting contender's members in the window
 * @param otherProcessCpuSeconds processor time of everybody else on the machine in the window: what
 *     makes a run doubtful
 * @param leaderChanged somebody else led after the run
 */
record BenchRunResult(
    BenchReport report,
    double serverCpuSeconds,
    long serverRssBytes,
    double idleClusterCpuSeconds,
    double otherProcessCpuSeconds,
    boolean leaderChanged) {

  double cpuSecondsPerMillion() {
    return report.operations() == 0 ? 0 : serverCpuSeconds * 1e6 / report.operations();
  }

  /** How many cores everybody else kept busy. */
  double otherProcessCores() {
    return otherProcessCpuSeconds / report.seconds();
  }

  /** How many cores the other cluster kept busy while it waited for its turn. */
  double idleClusterCores() {
    return idleClusterCpuSeconds / report.seconds();
  }

  /** How many cores the client kept busy: near one for each of its loops, it is the limit. */
  double clientCores() {
    return report.clientCpuSeconds() / report.seconds();
  }

  double rssMebibytes() {
    return serverRssBytes / 1048576.0;
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>(report.toJson());
    json.put("server_cpu_seconds", ReportJson.round(serverCpuSeconds, 2));
    json.put("server_cpu_seconds_per_million", ReportJson.round(cpuSecondsPerMillion(), 2));
    json.put("server_rss_bytes", serverRssBytes);
    json.put("other_cpu_seconds", ReportJson.round(idleClusterCpuSeconds, 2));
    json.put("foreign_cpu_seconds", ReportJson.round(otherProcessCpuSeconds, 2));
    json.put("leader_changed", leaderChanged);
    return json;
  }
}
