package io.tidemark.tools.compare;

import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.report.ReportJson;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One measured run against one system.
 *
 * @param serverCpuSeconds the CPU time of all members in the measurement window
 * @param serverRssBytes the resident memory of all members at the end of the window
 * @param idleClusterCpuSeconds the CPU time of the other, idle cluster in the window
 * @param otherProcessCpuSeconds the CPU time of all other processes in the window; a high value
 *     makes the run unreliable
 * @param leaderChanged whether the leader after the run differed from the leader before it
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

  /** Returns the average number of cores that other processes used. */
  double otherProcessCores() {
    return otherProcessCpuSeconds / report.seconds();
  }

  /** Returns the average number of cores that the idle cluster used. */
  double idleClusterCores() {
    return idleClusterCpuSeconds / report.seconds();
  }

  /**
   * Returns the average number of cores that the client used. A value near one per event loop means
   * that the client is the bottleneck.
   */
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
    json.put("idle_cluster_cpu_seconds", ReportJson.round(idleClusterCpuSeconds, 2));
    json.put("other_process_cpu_seconds", ReportJson.round(otherProcessCpuSeconds, 2));
    json.put("leader_changed", leaderChanged);
    return json;
  }
}
