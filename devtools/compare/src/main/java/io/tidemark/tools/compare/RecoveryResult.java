package io.tidemark.tools.compare;

import io.tidemark.tools.chaos.MinMedianMax;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a client saw in one run of the {@link RecoveryRunner}.
 *
 * @param restart null if the run had no rolling restart
 * @param rejoinMillis the time from the start of the killed leader until it served a read
 */
record RecoveryResult(
    SystemUnderTest system,
    Steady steady,
    @Nullable Restart restart,
    Window failover,
    double rejoinMillis) {
  /**
   * The period before the first restart. CPU usage and memory are the mean of the members.
   *
   * @param idleRssBytes the resident memory before the load
   */
  record Steady(Window window, double millicores, long idleRssBytes, long rssBytes) {}

  /**
   * The period of the rolling restart.
   *
   * @param seconds the mean time from SIGTERM until the restarted member served a read
   */
  record Restart(Window window, double seconds) {}

  /**
   * The results of one period.
   *
   * @param millis the longest time without a successful put
   */
  record Window(double p50Millis, double p99Millis, double failures, double millis) {
    /** Parses a line that {@code compareload} has printed. */
    static Window parse(String line) {
      String[] numbers = line.substring(line.indexOf(": ") + 2).strip().split(" ", -1);
      return new Window(
          Double.parseDouble(numbers[0]),
          Double.parseDouble(numbers[1]),
          Double.parseDouble(numbers[2]),
          Double.parseDouble(numbers[3]));
    }

    Map<String, Object> toJson() {
      return Map.of("p50_ms", p50Millis, "p99_ms", p99Millis, "failures", failures, "ms", millis);
    }
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("system", system.name());
    json.put("steady", steady.window.toJson());
    json.put("steady_millicores", steady.millicores);
    json.put("idle_rss_bytes", steady.idleRssBytes);
    json.put("steady_rss_bytes", steady.rssBytes);
    if (restart != null) {
      json.put("restart", restart.window.toJson());
      json.put("restart_seconds", restart.seconds);
    }
    json.put("failover", failover.toJson());
    json.put("rejoin_ms", rejoinMillis);
    return json;
  }

  /** Returns a Markdown table with the median and the range of each system's runs. */
  static String toTable(List<RecoveryResult> runs) {
    List<SystemUnderTest> systems = runs.stream().map(RecoveryResult::system).distinct().toList();
    List<String> lines = new ArrayList<>();
    lines.add(
        systems.stream()
            .map(SystemUnderTest::productName)
            .collect(Collectors.joining(" | ", "| Recovery | ", " |")));
    lines.add("|---".repeat(1 + systems.size()) + "|");
    lines.add(row(runs, "SIGKILL of the leader: no put succeeds for, ms", r -> r.failover.millis));
    lines.add(row(runs, "The same: failed requests", r -> r.failover.failures));
    lines.add(row(runs, "The same: start of that member until it serves, ms", r -> r.rejoinMillis));
    if (runs.get(0).restart != null) {
      Function<RecoveryResult, Restart> restart = r -> Objects.requireNonNull(r.restart);
      lines.add(row(runs, "Rolling restart: put p50, ms", r -> restart.apply(r).window.p50Millis));
      lines.add(row(runs, "The same: put p99, ms", r -> restart.apply(r).window.p99Millis));
      lines.add(row(runs, "The same: failed requests", r -> restart.apply(r).window.failures));
      lines.add(
          row(runs, "The same: stop and start of one member, s", r -> restart.apply(r).seconds));
    }
    return String.join("\n", lines);
  }

  private static String row(
      List<RecoveryResult> runs, String title, ToDoubleFunction<RecoveryResult> value) {
    return runs.stream()
        .map(RecoveryResult::system)
        .distinct()
        .map(
            system ->
                MinMedianMax.of(
                    runs.stream()
                        .filter(run -> run.system.equals(system))
                        .map(value::applyAsDouble)
                        .toList()))
        .map(v -> String.format(Locale.ROOT, "%,.0f (%,.0f-%,.0f)", v.median(), v.min(), v.max()))
        .collect(Collectors.joining(" | ", "| " + title + " | ", " |"));
  }
}
