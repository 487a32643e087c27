package io.tidemark.tools.compare;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What a client saw in one run of the {@link RecoveryRunner}.
 *
 * @param rejoinMillis the time from the start of the killed leader until it served a read
 */
record RecoveryResult(
    SystemUnderTest system, Steady steady, Restart restart, Window failover, double rejoinMillis)
    implements ResultTable.Run {
  /**
   * The period before the leader is killed. CPU usage and memory are the mean of the members.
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
    json.put("restart", restart.window.toJson());
    json.put("restart_seconds", restart.seconds);
    json.put("failover", failover.toJson());
    json.put("rejoin_ms", rejoinMillis);
    return json;
  }

  @Override
  public boolean isEtcd() {
    return system.isEtcd();
  }

  /** Returns the tables of the steady load, and of the crash and the restarts. */
  static String toTables(List<RecoveryResult> runs) {
    ResultTable steady =
        new ResultTable("Light load")
            .addCost("Latency of a put, p50", "ms", runs, run -> run.steady.window.p50Millis)
            .addCost("Latency of a put, p99", "ms", runs, run -> run.steady.window.p99Millis)
            .addCost("Failed requests", "", runs, run -> run.steady.window.failures)
            .addCost("CPU usage of a member", "millicores", runs, run -> run.steady.millicores)
            .addCost("Memory of a member", "MiB", runs, run -> run.steady.rssBytes >> 20)
            .addCost(
                "Memory of a member before the load",
                "MiB",
                runs,
                run -> run.steady.idleRssBytes >> 20);
    ResultTable recovery =
        new ResultTable("Crash and restart")
            .addCost("Writes pause when the leader crashes", "ms", runs, run -> run.failover.millis)
            .addCost(
                "Requests that fail when the leader crashes",
                "",
                runs,
                run -> run.failover.failures)
            .addCost(
                "A crashed member serves again after", "s", runs, run -> run.rejoinMillis / 1000)
            .addCost("Time to stop and start one member", "s", runs, run -> run.restart.seconds)
            .addCost(
                "Latency of a put during a rolling restart, p50",
                "ms",
                runs,
                run -> run.restart.window.p50Millis)
            .addCost(
                "Latency of a put during a rolling restart, p99",
                "ms",
                runs,
                run -> run.restart.window.p99Millis)
            .addCost(
                "Requests that fail during a rolling restart",
                "",
                runs,
                run -> run.restart.window.failures);
    return steady.toMarkdownWithRatios() + "\n" + recovery.toMarkdownWithRatios();
  }
}
