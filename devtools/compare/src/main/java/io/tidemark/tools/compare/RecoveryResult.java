package io.tidemark.tools.compare;

import io.tidemark.tools.chaos.MinMedianMax;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * What a client saw in one run of the {@link RecoveryRunner}.
 *
 * @param restartSeconds the mean time from SIGTERM until the restarted member served a read
 */
record RecoveryResult(
    SystemUnderTest system, Window restart, double restartSeconds, Window failover) {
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
    return Map.of(
        "system",
        system.name(),
        "restart",
        restart.toJson(),
        "restart_seconds",
        restartSeconds,
        "failover",
        failover.toJson());
  }

  /** Returns a Markdown table with the median and the range of each system's runs. */
  static String toTable(List<RecoveryResult> runs) {
    List<SystemUnderTest> systems = runs.stream().map(RecoveryResult::system).distinct().toList();
    return String.join(
        "\n",
        systems.stream()
            .map(SystemUnderTest::productName)
            .collect(Collectors.joining(" | ", "| Recovery | ", " |")),
        "|---".repeat(1 + systems.size()) + "|",
        row(runs, "SIGKILL of the leader: no put succeeds for, ms", r -> r.failover.millis),
        row(runs, "The same: failed requests", r -> r.failover.failures),
        row(runs, "Rolling restart: put p50, ms", r -> r.restart.p50Millis),
        row(runs, "The same: put p99, ms", r -> r.restart.p99Millis),
        row(runs, "The same: failed requests", r -> r.restart.failures),
        row(runs, "The same: stop and start of one member, s", r -> r.restartSeconds));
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
