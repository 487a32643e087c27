package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencySummary;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import io.tidemark.tools.bench.runner.BenchWorkload;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class EtcdBenchmarkRunnerTest {
  private static final String SUMMARY =
      """

      Summary:
        Total:\t2.5 secs.
        Slowest:\t0.5 secs.
        Fastest:\t9.5e-05 secs.
        Average:\t0.03125 secs.
        Stddev:\t0.01 secs.
        Requests/sec:\t4000

      Response time histogram:
        9.5e-05 [1]\t|
        0.5 [9999]\t|

      Latency distribution:
        50% in 1.5625e-02 secs.
        90% in 0.0625 secs.
        99% in 0.125 secs.
        99.9% in 0.25 secs.
      """;

  private static final String ERRORS =
      "\nError distribution:\n  [7]\tetcdserver: too many requests\n";

  @Test
  void readsRateLatenciesAndErrors() {
    BenchReport report = EtcdBenchmarkRunner.parse("put", SUMMARY + ERRORS, 1);
    assertEquals(2.5, report.seconds());
    assertEquals(10_000, report.operations());
    assertEquals(new LatencySummary(31.25, 15.625, 62.5, 125, 250, 500), report.latencySummary());
    assertEquals(Map.of("etcdserver: too many requests", 7L), report.errors());
  }

  @Test
  void aRunWithOnlyErrorsFails() {
    assertThrows(BenchException.class, () -> EtcdBenchmarkRunner.parse("put", ERRORS, 1));
  }

  @Test
  void translatesWorkloadToArguments() {
    assertEquals(
        "put --key-size=24 --key-space-size=100 --val-size=256" + " --endpoints=a:1,b:2",
        String.join(
            " ",
            EtcdBenchmarkRunner.arguments(
                new BenchWorkload.Put(256),
                List.of(new BenchEndpoint("a", 1), new BenchEndpoint("b", 2)),
                new BenchKeySpace("k/", 100, 256, 1))));
  }
}
