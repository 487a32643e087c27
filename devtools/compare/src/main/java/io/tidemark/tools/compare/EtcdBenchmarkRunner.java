package io.tidemark.tools.compare;

import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencySummary;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import io.tidemark.tools.bench.runner.BenchWorkload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs a workload with etcd's {@code tools/benchmark}. Methods block. Confined to the main thread.
 *
 * <p>The tool takes a request count, not a duration. Each run is therefore sized from the
 * throughput of the previous run of the same workload against the same members.
 */
final class EtcdBenchmarkRunner {
  private static final int MAX_CONNECTIONS = 8;
  private static final int KEY_BYTES = 24;

  /**
   * The request count per client in the first run, small enough for a server that has just started.
   */
  private static final int INITIAL_REQUESTS_PER_CLIENT = 10;

  /**
   * The timeout on top of a run's expected duration. The tool itself retries without a deadline.
   */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final Pattern ERROR = Pattern.compile("(?m)^  \\[(\\d+)]\t(.*)$");

  private final String program;
  private final Path directory;
  private final Map<List<String>, Double> requestsPerSecond = new HashMap<>();

  /** Creates a runner that keeps the output of the latest run in {@code directory}. */
  EtcdBenchmarkRunner(String program, Path directory) {
    this.program = program;
    this.directory = directory;
  }

  /**
   * Runs the workload for about {@code duration}. The first run of a workload is a short
   * calibration run instead.
   *
   * @param listener notified before the tool starts and after it exits
   * @throws BenchException if the tool fails, times out or completes no request
   */
  BenchReport run(
      BenchWorkload workload,
      List<BenchEndpoint> endpoints,
      BenchKeySpace keys,
      Duration duration,
      MeasurementListener listener)
      throws InterruptedException {
    listener.onStart();
    BenchReport report =
        run(workload.name(), arguments(workload, endpoints, keys), clients(workload), duration);
    listener.onEnd();
    return report;
  }

  /** Like the other {@code run}, with the tool's own arguments for the load and the endpoints. */
  BenchReport run(String name, List<String> load, int clients, Duration duration)
      throws InterruptedException {
    List<String> arguments = new ArrayList<>(load);
    arguments.add("--precise");
    arguments.add("--clients=" + clients);
    arguments.add("--conns=" + Math.min(clients, MAX_CONNECTIONS));
    Double rate = requestsPerSecond.get(arguments);
    long requests =
        rate == null
            ? (long) INITIAL_REQUESTS_PER_CLIENT * clients
            : Math.max(clients, Math.round(rate * duration.toMillis() / 1000));
    BenchReport report = runRequests(name, arguments, requests, duration);
    requestsPerSecond.put(arguments, requests / report.seconds());
    return report;
  }

  /** Runs the tool for a number of requests, which should take about {@code expected}. */
  BenchReport runRequests(String name, List<String> arguments, long requests, Duration expected)
      throws InterruptedException {
    List<String> command = new ArrayList<>(List.of(program));
    command.addAll(arguments);
    command.add("--total=" + requests);
    double cpuBefore = ProcessUsage.childrenCpuSeconds();
    String output = execute(command, TIMEOUT.plus(expected));
    return parse(name, output, ProcessUsage.childrenCpuSeconds() - cpuBefore);
  }

  /** Returns the tool's arguments for the load and the endpoints. */
  static List<String> arguments(
      BenchWorkload workload, List<BenchEndpoint> endpoints, BenchKeySpace keys) {
    List<String> arguments = new ArrayList<>(subcommand(workload, keys));
    arguments.add(
        endpoints.stream()
            .map(benchEndpoint -> benchEndpoint.host() + ":" + benchEndpoint.port())
            .collect(Collectors.joining(",", "--endpoints=", "")));
    return arguments;
  }

  private static List<String> subcommand(BenchWorkload workload, BenchKeySpace keys) {
    String valueSize = "--val-size=" + keys.valueBytes();
    if (workload instanceof BenchWorkload.Put) {
      return List.of(
          "put", "--key-size=" + KEY_BYTES, "--key-space-size=" + keys.size(), valueSize);
    }
    if (workload instanceof BenchWorkload.Range range) {
      return List.of(
          "range",
          keys.key(0).toStringUtf8(),
          "--consistency=" + (range.serializable() ? "s" : "l"));
    }
    if (workload instanceof BenchWorkload.Txn) {
      return List.of("stm", "--keys=" + keys.size(), "--txn-wr-percent=100", valueSize);
    }
    throw new IllegalArgumentException(
        "etcd's benchmark does not support the workload " + workload);
  }

  private static int clients(BenchWorkload workload) {
    if (workload instanceof BenchWorkload.Put put) {
      return put.concurrency().clients();
    }
    if (workload instanceof BenchWorkload.Range range) {
      return range.concurrency().clients();
    }
    return ((BenchWorkload.Txn) workload).concurrency().clients();
  }

  private String execute(List<String> command, Duration timeout) throws InterruptedException {
    Path out = directory.resolve("benchmark.out");
    Path err = directory.resolve("benchmark.err");
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectOutput(out.toFile())
              .redirectError(err.toFile())
              .start();
      try {
        if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
          throw new BenchException(
              command + " did not finish within " + timeout.toSeconds() + " s; see " + err);
        }
      } finally {
        process.destroyForcibly();
      }
      if (process.exitValue() != 0) {
        throw new BenchException(command + " exited with " + process.exitValue() + "; see " + err);
      }
      return Files.readString(out);
    } catch (IOException e) {
      throw new BenchException("failed to run " + program + ": " + e.getMessage(), e);
    }
  }

  /** Parses the tool's summary. */
  static BenchReport parse(String workload, String summary, double clientCpuSeconds) {
    double seconds = numberAfter(summary, "Total:\t");
    double rate = numberAfter(summary, "Requests/sec:\t");
    if (rate == 0) {
      throw new BenchException("etcd's benchmark completed no request:\n" + summary);
    }
    LatencySummary latencySummary =
        new LatencySummary(
            1000 * numberAfter(summary, "Average:\t"),
            1000 * numberAfter(summary, "50% in "),
            1000 * numberAfter(summary, "90% in "),
            1000 * numberAfter(summary, "99% in "),
            1000 * numberAfter(summary, "99.9% in "),
            1000 * numberAfter(summary, "Slowest:\t"));
    Map<String, Long> errors =
        ERROR
            .matcher(summary)
            .results()
            .collect(Collectors.toMap(line -> line.group(2), line -> Long.valueOf(line.group(1))));
    return new BenchReport(
        workload,
        seconds,
        Math.round(rate * seconds),
        latencySummary,
        errors,
        Map.of(),
        clientCpuSeconds,
        List.of());
  }

  /**
   * Returns the number after a label, or 0 if the label is absent. Small runs omit the high
   * percentiles.
   */
  private static double numberAfter(String summary, String label) {
    Matcher number = Pattern.compile("  " + Pattern.quote(label) + "([-+.e\\d]+)").matcher(summary);
    return number.find() ? Double.parseDouble(number.group(1)) : 0;
  }
}
