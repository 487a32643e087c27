package io.tidemark.tools.compare;

import io.tidemark.tools.process.ExternalCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs etcd's {@code tools/benchmark}. Methods block. Not thread-safe.
 *
 * <p>The tool takes a request count, not a duration. Each run is therefore sized from the
 * throughput of the previous run with the same arguments.
 */
final class EtcdBenchmark {
  private static final int MAX_CONNECTIONS = 8;

  /**
   * The requests of each client in the first run: few enough for a member that has just started.
   */
  private static final int INITIAL_REQUESTS_PER_CLIENT = 10;

  /** The tool itself retries without a deadline. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** The summary of a run in which every request succeeded. */
  record Report(double seconds, double requestsPerSecond, double meanMillis) {}

  private final String program;
  private final Map<List<String>, Double> requestsPerSecond = new HashMap<>();

  EtcdBenchmark(String program) {
    this.program = program;
  }

  /** Runs a load for about {@code duration}. Its first run is a short one that finds its rate. */
  Report run(List<String> load, int clients, Duration duration) {
    List<String> arguments = withClients(load, clients);
    Double rate = requestsPerSecond.get(arguments);
    long requests =
        rate == null
            ? (long) INITIAL_REQUESTS_PER_CLIENT * clients
            : Math.max(clients, Math.round(rate * duration.toMillis() / 1000));
    Report report = run(load, clients, requests);
    requestsPerSecond.put(arguments, report.requestsPerSecond);
    return report;
  }

  /**
   * Sends a number of requests.
   *
   * @throws BenchException if the tool or a request fails
   */
  Report run(List<String> load, int clients, long requests) {
    ExternalCommand.Result run =
        ExternalCommand.of(program)
            .withArgs(withClients(load, clients).toArray(String[]::new))
            .withArgs("--precise", "--total=" + requests)
            .run(TIMEOUT);
    if (run.exitCode() != 0) {
      throw new BenchException(load + " failed: " + run.describe());
    }
    return parse(run.out());
  }

  private static List<String> withClients(List<String> load, int clients) {
    List<String> arguments = new ArrayList<>(load);
    arguments.add("--clients=" + clients);
    arguments.add("--conns=" + Math.min(clients, MAX_CONNECTIONS));
    return arguments;
  }

  static Report parse(String summary) {
    int errors = summary.indexOf("Error distribution:");
    if (errors >= 0) {
      throw new BenchException("requests of etcd's benchmark failed. " + summary.substring(errors));
    }
    return new Report(
        numberAfter(summary, "Total:"),
        numberAfter(summary, "Requests/sec:"),
        1000 * numberAfter(summary, "Average:"));
  }

  private static double numberAfter(String summary, String label) {
    Matcher number = Pattern.compile(Pattern.quote(label) + "\t([-+.e\\d]+)").matcher(summary);
    if (!number.find()) {
      throw new BenchException("etcd's benchmark printed no \"" + label + "\":\n" + summary);
    }
    return Double.parseDouble(number.group(1));
  }
}
