package io.tidemark.ctl.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A comparison in Markdown.
 *
 * @param conditions versions, machine and method, as sentences
 * @param failovers one for each cluster; empty if no leader was killed
 */
record ComparisonReport(
    String conditions, List<BenchCaseResult> cases, List<FailoverTimes> failovers) {
  private static final String LEGEND =
      "Cells with two numbers are etcd / Tidemark, medians. The ratio is Tidemark's throughput"
          + " to etcd's: the median of the pairs, and their range. CPU and resident memory are"
          + " those of all members together.";

  private static final String SUMMARY_HEADER =
      """
      | Workload | Client | Operations/s | Ratio | p50 latency, ms | Server CPU, µs/op | Memory, MiB |
      |---|---|---|---|---|---|---|""";

  private static final String DETAILS_HEADER =
      """
      | Row | p99 latency, ms | p99 ratio | Client, cores | Idle cluster, cores | Other processes, cores | Remarks |
      |---|---|---|---|---|---|---|""";

  ComparisonReport {
    cases = List.copyOf(cases);
    failovers = List.copyOf(failovers);
  }

  /** The part that goes into the README. */
  String summary() {
    List<String> lines = new ArrayList<>(List.of(conditions, LEGEND, "", SUMMARY_HEADER));
    cases.forEach(benchCase -> lines.add(benchCase.toSummary()));
    if (!failovers.isEmpty()) {
      lines.add("");
      lines.add(
          failovers.stream()
              .map(FailoverTimes::toText)
              .collect(
                  Collectors.joining(
                      "; ", "From SIGKILL of the leader to the next successful put: ", ".")));
    }
    return String.join("\n", lines) + "\n";
  }

  /** The whole page: the summary, and what tells how far it can be trusted. */
  String toText() {
    List<String> lines = new ArrayList<>();
    lines.addAll(List.of("# Tidemark beside etcd", "", "Written by `scripts/compare`.", ""));
    lines.addAll(List.of(summary(), "## Details", "", DETAILS_HEADER));
    cases.forEach(benchCase -> lines.add(benchCase.toDetails()));
    return String.join("\n", lines) + "\n";
  }
}
