package io.tidemark.tools.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Records the latencies and errors of the operations that complete in the measurement window.
 *
 * <p>{@link #recordSuccess}, {@link #recordError} and {@link #incrementNote} are thread-safe. All
 * other methods are confined to the benchmark thread.
 */
public final class LatencyRecorder {
  /** Longer latencies are clamped to this value. */
  static final long MAX_LATENCY_NANOS = 120_000_000_000L;

  private static final long MIN_LATENCY_NANOS = 1_000;
  private static final int SIGNIFICANT_DIGITS = 3;
  private static final int MAX_COUNTER_KEYS = 64;

  private final Recorder recorder =
      new Recorder(MIN_LATENCY_NANOS, MAX_LATENCY_NANOS, SIGNIFICANT_DIGITS);
  private final Histogram total =
      new Histogram(MIN_LATENCY_NANOS, MAX_LATENCY_NANOS, SIGNIFICANT_DIGITS);
  private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
  private final Map<String, LongAdder> notes = new ConcurrentHashMap<>();
  private final List<BenchReport.Interval> series = new ArrayList<>();
  private long errorsSampled;

  public void recordSuccess(long nanos) {
    recorder.recordValue(Math.min(Math.max(nanos, 0), MAX_LATENCY_NANOS));
  }

  public void recordError(String text) {
    increment(errors, text);
  }

  /**
   * Increments a named counter for an outcome that is neither a success nor an error, such as a
   * transaction conflict.
   */
  public void incrementNote(String name) {
    increment(notes, name);
  }

  private static void increment(Map<String, LongAdder> counters, String text) {
    LongAdder counter = counters.get(text);
    if (counter == null) {
      String bounded = counters.size() < MAX_COUNTER_KEYS ? text : "other";
      counter = counters.computeIfAbsent(bounded, unused -> new LongAdder());
    }
    counter.increment();
  }

  /** Discards everything recorded so far. Called at the end of the warm-up. */
  void reset() {
    recorder.getIntervalHistogram();
    total.reset();
    errors.clear();
    notes.clear();
    series.clear();
    errorsSampled = 0;
  }

  /** Ends the current interval, which lasted {@code seconds}, and appends it to the time series. */
  public void sample(double seconds) {
    Histogram interval = recorder.getIntervalHistogram();
    total.add(interval);
    long failures = sum(errors);
    series.add(
        new BenchReport.Interval(
            seconds,
            interval.getTotalCount(),
            failures - errorsSampled,
            toMillis(interval.getValueAtPercentile(99))));
    errorsSampled = failures;
  }

  public long count() {
    return total.getTotalCount();
  }

  /**
   * Returns the latency summary including the operations completed since the last sample. These
   * operations do not appear in the time series.
   */
  public LatencySummary latencyWithUnsampled() {
    total.add(recorder.getIntervalHistogram());
    return latency();
  }

  public LatencySummary latency() {
    if (total.getTotalCount() == 0) {
      return new LatencySummary(0, 0, 0, 0, 0, 0);
    }
    return new LatencySummary(
        total.getMean() / 1e6,
        toMillis(total.getValueAtPercentile(50)),
        toMillis(total.getValueAtPercentile(90)),
        toMillis(total.getValueAtPercentile(99)),
        toMillis(total.getValueAtPercentile(99.9)),
        toMillis(total.getMaxValue()));
  }

  List<BenchReport.Interval> series() {
    return List.copyOf(series);
  }

  public Map<String, Long> errors() {
    return copy(errors);
  }

  public Map<String, Long> notes() {
    return copy(notes);
  }

  private static double toMillis(long nanos) {
    return nanos / 1e6;
  }

  private static long sum(Map<String, LongAdder> counters) {
    return counters.values().stream().mapToLong(LongAdder::sum).sum();
  }

  private static Map<String, Long> copy(Map<String, LongAdder> counters) {
    Map<String, Long> copy = new TreeMap<>();
    counters.forEach((text, counter) -> copy.put(text, counter.sum()));
    return copy;
  }
}
