package io.tidemark.ctl.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.ctl.bench.Endpoint;
import io.tidemark.ctl.bench.Latency;
import io.tidemark.ctl.bench.Load;
import io.tidemark.ctl.bench.LoadReport;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RowResultTest {
  private static Outcome outcome(long operations, double p99, double cpuSeconds) {
    return outcome(operations, p99, cpuSeconds, Map.of());
  }

  private static Outcome outcome(
      long operations, double p99, double cpuSeconds, Map<String, Object> notes) {
    LoadReport report =
        new LoadReport(
            "put",
            2,
            operations,
            new Latency(1, 1, 2, p99, p99, p99),
            Map.of(),
            notes,
            0.5,
            List.of());
    return new Outcome(report, cpuSeconds, 3L << 20, 0, 1, false);
  }

  private final RowResult result =
      new RowResult(
          Row.all(Through.SPREAD, 500).get(0),
          List.of(outcome(2000, 4, 0.2), outcome(1000, 8, 0.2)),
          List.of(outcome(3000, 2, 0.1), outcome(500, 8, 0.4)));

  @Test
  void ratiosPairByPair() {
    assertEquals(new Spread(1, 0.5, 1.5), result.ratio("operations_per_second"));
    assertEquals(new Spread(0.75, 0.5, 1), result.ratio("p99_ms"));
    assertEquals(new Spread(1, 1, 1), result.ratio("rss_mebibytes"));
  }

  @Test
  void processorTimeIsPerMillionOperations() {
    assertEquals(100.0, outcome(2000, 1, 0.2).cpuSecondsPerMillion());
    assertEquals(0.0, outcome(0, 1, 0.2).cpuSecondsPerMillion());
  }

  @Test
  void oneLineOfTheTable() {
    assertEquals(
        "put-1 via spread                           750 / 875  1.00 (0.50-1.50)      1.00"
            + " / 1.00  1.00 (1.00-1.00)       6.00 / 5.00  0.75 (0.50-1.00)    150 / 417       3 / 3 0.5 / 0.5",
        result.toText());
    assertEquals(
        "put-1 via spread                             - / 875  -                        -"
            + " / 1.00  -                         - / 5.00  -                     - / 417       - / 3   - / 0.5",
        new RowResult(result.row(), List.of(), result.tidemark()).toText());
  }

  @Test
  void runsThatDidNotComeToTheEndAreNamed() {
    Outcome part = outcome(1000, 8, 0.2, Map.of(LoadReport.REVISIONS_LEFT, 5L));
    String line = new RowResult(result.row(), List.of(part, part), result.tidemark()).toMarkdown();
    assertEquals("| cut short 2/0 |", line.substring(line.lastIndexOf("| ")));
  }

  @Test
  void aPage() {
    List<String> lines =
        new ResultsPage("One machine.", List.of(), List.of(result)).toText().lines().toList();
    assertEquals("Written by `scripts/compare`. One machine.", lines.get(2));
    assertEquals(
        List.of(
            "## Warm",
            "",
            "| Load | op/s | ratio | p50 ms | ratio | p99 ms | ratio | CPU s per M ops | RSS MiB | client's cores | |",
            "|---|---|---|---|---|---|---|---|---|---|---|",
            "| put-1 via spread | 750 / 875 | 1.00 (0.50-1.50) | 1.00 / 1.00 | 1.00 (1.00-1.00)"
                + " | 6.00 / 5.00 | 0.75 (0.50-1.00) | 150 / 417 | 3 / 3 | 0.25 / 0.25 |  |"),
        lines.subList(5, 10));
  }

  @Test
  void whoIsCalled() {
    List<Endpoint> members =
        List.of(new Endpoint("a", 1), new Endpoint("b", 1), new Endpoint("c", 1));
    assertEquals(List.of(members.get(2)), Through.LEADER.choose(members, 2));
    assertEquals(List.of(members.get(0)), Through.FOLLOWER.choose(members, 2));
    assertEquals(members, Through.SPREAD.choose(members, 2));
    LocalCluster cluster =
        new LocalCluster(
            new Contender("x", "prog"), Path.of("/d"), 26000, new Shape(3, List.of(), false));
    Row latency =
        Row.all(Through.LEADER, 500).stream()
            .filter(row -> row.name().equals("watch-latency-follower"))
            .findFirst()
            .orElseThrow();
    assertEquals(
        new Load.Watch(
            "watch-latency-follower", List.of(new Endpoint("127.0.0.1", 26001)), 1, 256, 500),
        latency.on(cluster, 0));
  }

  @Test
  void whatTakesMinutesIsWarmedUpBySomethingSmaller() {
    List<String> smaller =
        Row.all(Through.LEADER, 500).stream()
            .map(row -> row.via(Through.SPREAD))
            .filter(row -> !row.toWarmUp().load().equals(row.load()))
            .map(Row::name)
            .toList();
    assertEquals(List.of("watch-move-100k", "watch-behind-1m", "watch-behind-rare-1m"), smaller);
  }
}
