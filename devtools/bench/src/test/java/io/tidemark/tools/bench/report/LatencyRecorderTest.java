package io.tidemark.tools.bench.report;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LatencyRecorderTest {
  private final LatencyRecorder recorder = new LatencyRecorder();

  @Test
  void computesPercentiles() {
    for (int millis = 1; millis <= 100; millis++) {
      recorder.recordSuccess(millis * 1_000_000L);
    }
    recorder.sample(1);
    // The percentiles are the upper bounds of histogram buckets, which are at most 0.1% wide.
    assertEquals(
        "{\"mean\":50.499,\"p50\":50.004,\"p90\":90.046,\"p99\":99.025,"
            + "\"p99_9\":100.008,\"max\":100.008}",
        ReportJson.encode(recorder.latency().toJson()));
  }

  @Test
  void emptyRecorderReportsZeros() {
    recorder.sample(1);
    assertEquals(new LatencySummary(0, 0, 0, 0, 0, 0), recorder.latency());
    assertEquals(0, recorder.count());
  }

  @Test
  void resetDiscardsWarmup() {
    recorder.recordSuccess(1_000_000);
    recorder.recordError("UNAVAILABLE");
    recorder.incrementNote("conflicts");
    recorder.sample(1);
    recorder.reset();
    recorder.recordSuccess(2_000_000);
    recorder.sample(1);
    assertEquals(1, recorder.count());
    assertEquals(Map.of(), recorder.errors());
    assertEquals(Map.of(), recorder.notes());
    assertEquals(1, recorder.series().size());
  }

  @Test
  void eachIntervalHasItsOwnCounts() {
    recorder.recordSuccess(500_000);
    recorder.recordSuccess(500_000);
    recorder.recordError("a");
    recorder.sample(1.5);
    recorder.recordSuccess(500_000);
    recorder.recordError("a");
    recorder.recordError("b");
    recorder.sample(0.5);
    assertEquals(
        List.of(
            new BenchReport.Interval(1.5, 2, 1, 0.500223),
            new BenchReport.Interval(0.5, 1, 2, 0.500223)),
        recorder.series());
    assertEquals(3, recorder.count());
    assertEquals(Map.of("a", 2L, "b", 1L), recorder.errors());
  }

  @Test
  void clampsOutOfRangeLatencies() {
    recorder.recordSuccess(Long.MAX_VALUE);
    recorder.recordSuccess(-1);
    recorder.sample(1);
    assertEquals(2, recorder.count());
  }

  @Test
  void boundsDistinctErrorMessages() {
    for (int i = 0; i < 100; i++) {
      recorder.recordError("text " + i);
    }
    assertEquals(36L, recorder.errors().get("other"));
    assertEquals(65, recorder.errors().size());
  }
}
