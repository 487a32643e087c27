package io.tidemark.tools.compare;

import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.ReportJson;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One measured run against one system.
 *
 * @param serverCpuSeconds the CPU time of all members in the measurement window
 * @param memberRssBytes the mean resident memory of a member at the end of the window
 * @param idleClusterCpuSeconds the CPU time of the other, idle cluster in the window
 * @param otherProcessCpuSeconds the CPU time of all other processes in the window; a high value
 *     makes the run unreliable
 * @param leaderChanged whether the leader after the run differed from the leader before it
 * @param footprint null unless the run had a cluster of its own
 */
record BenchRunResult(
    BenchReport report,
    double serverCpuSeconds,
    long memberRssBytes,
    double idleClusterCpuSeconds,
    double otherProcessCpuSeconds,
    boolean leaderChanged,
    @Nullable Footprint footprint) {
  /**
   * The mean resource usage of a member of a freshly started cluster.
   *
   * @param readyCpuSeconds the CPU time until the first linearizable read
   * @param idleRssBytes the resident memory before the workload
   * @param writeAmplification the bytes written to disk per value byte, during the warm-up and the
   *     measurement window
   * @param millicores the CPU usage in the measurement window, in thousandths of a core
   * @param idleMillicores the CPU usage after the workload; NaN if it was not measured
   */
  record Footprint(
      double readyCpuSeconds,
      long idleRssBytes,
      double writeAmplification,
      double millicores,
      double idleMillicores) {}

  BenchRunResult withFootprint(Footprint measured) {
    return new BenchRunResult(
        report,
        serverCpuSeconds,
        memberRssBytes,
        idleClusterCpuSeconds,
        otherProcessCpuSeconds,
        leaderChanged,
        measured);
  }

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
    return memberRssBytes / 1048576.0;
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>(report.toJson());
    json.put("server_cpu_seconds", ReportJson.round(serverCpuSeconds, 2));
    json.put("server_cpu_seconds_per_million", ReportJson.round(cpuSecondsPerMillion(), 2));
    json.put("member_rss_bytes", memberRssBytes);
    json.put("idle_cluster_cpu_seconds", ReportJson.round(idleClusterCpuSeconds, 2));
    json.put("other_process_cpu_seconds", ReportJson.round(otherProcessCpuSeconds, 2));
    json.put("leader_changed", leaderChanged);
    return json;
  }
}
