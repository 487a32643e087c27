package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

final class EtcdBenchmarkTest {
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
  void readsTheTimeTheRateAndTheMeanLatency() {
    assertEquals(new EtcdBenchmark.Report(2.5, 4000, 31.25), EtcdBenchmark.parse(SUMMARY));
  }

  @Test
  void aRunWithErrorsOrWithoutASummaryFails() {
    assertThrows(BenchException.class, () -> EtcdBenchmark.parse(SUMMARY + ERRORS));
    assertThrows(BenchException.class, () -> EtcdBenchmark.parse(""));
  }
}
