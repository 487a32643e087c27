package io.tidemark.tools.bench.report;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The result of one benchmark run.
 *
 * @param seconds the actual length of the measurement window
 * @param operations the number of operations that succeeded in the window
 * @param errors the number of failures in the window, by message
 * @param notes workload-specific metrics, such as conflicts or unfinished operations
 * @param clientCpuSeconds the CPU time that this process used in the window
 */
public record BenchReport(
    String workload,
    double seconds,
    long operations,
    LatencySummary latencySummary,
    Map<String, Long> errors,
    Map<String, Object> notes,
    double clientCpuSeconds,
    List<Interval> series) {

  /** One sample of the time series, covering about one second. */
  public record Interval(double seconds, long operations, long errors, double p99Millis) {}

  /**
   * The key in {@code notes} for the p99 latency of background puts during the workload, divided by
   * their p99 before it.
   */
  public static final String P99_RATIO = "put_p99_ratio";

  /** The key in {@code notes} for the duration of a cluster event, in seconds. */
  public static final String EVENT_SECONDS = "event_seconds";

  public BenchReport {
    errors = Collections.unmodifiableMap(new TreeMap<>(errors));
    notes = Collections.unmodifiableMap(new TreeMap<>(notes));
    series = List.copyOf(series);
  }

  public static BenchReport of(String name, Measurement measurement, LatencyRecorder recorder) {
    return new BenchReport(
        name,
        measurement.seconds(),
        recorder.count(),
        recorder.latency(),
        recorder.errors(),
        new TreeMap<>(recorder.notes()),
        measurement.cpuSeconds(),
        recorder.series());
  }

  public BenchReport withLatency(LatencySummary newLatency) {
    return new BenchReport(
        workload, seconds, operations, newLatency, errors, notes, clientCpuSeconds, series);
  }

  public BenchReport withNote(String name, Object value) {
    Map<String, Object> merged = new TreeMap<>(notes);
    merged.put(name, value);
    return new BenchReport(
        workload, seconds, operations, latencySummary, errors, merged, clientCpuSeconds, series);
  }

  public BenchReport withErrors(Map<String, Long> additional) {
    Map<String, Long> merged = new TreeMap<>(errors);
    additional.forEach((text, count) -> merged.merge(text, count, Long::sum));
    return new BenchReport(
        workload, seconds, operations, latencySummary, merged, notes, clientCpuSeconds, series);
  }

  public double operationsPerSecond() {
    return operations / seconds;
  }

  public long errorCount() {
    return errors.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Returns the report as nested maps and lists in a fixed order, for {@link ReportJson}. */
  public Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("workload", workload);
    json.put("seconds", ReportJson.round(seconds, 3));
    json.put("operations", operations);
    json.put("operations_per_second", ReportJson.round(operationsPerSecond(), 1));
    json.put("latency_ms", latencySummary.toJson());
    json.put("error_count", errorCount());
    json.put("errors", errors);
    json.put("notes", notes);
    json.put("client_cpu_seconds", ReportJson.round(clientCpuSeconds, 3));
    json.put("series", series.stream().map(BenchReport::toJson).toList());
    return json;
  }

  private static Map<String, Object> toJson(Interval interval) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("seconds", ReportJson.round(interval.seconds(), 3));
    json.put("operations", interval.operations());
    json.put("errors", interval.errors());
    json.put("p99_ms", ReportJson.round(interval.p99Millis(), 3));
    return json;
  }

  /** Returns the report as human-readable, multi-line text. */
  public String toText() {
    StringBuilder text = new StringBuilder(256);
    text.append(
        String.format(
            Locale.ROOT,
            "%s: %.1f op/s (%d in %.2f s), %d errors%n",
            workload,
            operationsPerSecond(),
            operations,
            seconds,
            errorCount()));
    text.append(
        String.format(
            Locale.ROOT,
            "ms: mean %.3f  p50 %.3f  p90 %.3f  p99 %.3f  p99.9 %.3f  max %.3f%n",
            latencySummary.mean(),
            latencySummary.p50(),
            latencySummary.p90(),
            latencySummary.p99(),
            latencySummary.p999(),
            latencySummary.max()));
    text.append(String.format(Locale.ROOT, "client: %.2f CPU s%n", clientCpuSeconds));
    errors.forEach(
        (error, count) ->
            text.append("error: ").append(count).append(" x ").append(error).append('\n'));
    notes.forEach(
        (name, value) ->
            text.append(name).append(": ").append(ReportJson.encode(value)).append('\n'));
    return text.toString();
  }
}
