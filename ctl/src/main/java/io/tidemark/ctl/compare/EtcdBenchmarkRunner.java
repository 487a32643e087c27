package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.client.BenchEndpoint;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.LatencySummary;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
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
 * Runs a load with etcd's {@code tools/benchmark}. Blocking; main thread only.
 *
 * <p>The tool takes a number of requests, not a duration. Each run is therefore sized by the rate
 * of the previous run of the same load against the same members.
 */
final class EtcdBenchmarkRunner {
  private static final int CONNECTIONS_MAX = 8;
  private static final int KEY_BYTES = 24;

  /** The first run's size per client: small enough for a server that has just started. */
  private static final int FIRST_REQUESTS_PER_CLIENT = 10;

  /** Added to the expected duration of a run. The tool itself retries without a deadline. */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final String WATCH_EVENTS = "Watch events received summary:";
  private static final Pattern ERROR = Pattern.compile("(?m)^  \\[(\\d+)]\t(.*)$");

  private final String program;
  private final Path directory;
  private final Map<List<String>, Double> requestsPerSecond = new HashMap<>();

  /** The tool's output of the latest run is kept in {@code directory}. */
  EtcdBenchmarkRunner(String program, Path directory) {
    this.program = program;
    this.directory = directory;
  }

  /**
   * Runs the load for about {@code duration}; the first run of a load is short instead.
   *
   * @param window opened before the tool starts and closed after it has exited
   * @throws BenchException if the tool fails, hangs or completes no request
   */
  BenchReport run(
      BenchWorkload load,
      List<BenchEndpoint> endpoints,
      BenchKeySpace keys,
      Duration duration,
      MeasurementListener window)
      throws InterruptedException {
    List<String> arguments = arguments(load, endpoints, keys);
    Double rate = requestsPerSecond.get(arguments);
    long requests =
        rate == null
            ? (long) FIRST_REQUESTS_PER_CLIENT * clients(load)
            : Math.max(clients(load), Math.round(rate * duration.toMillis() / 1000));
    List<String> command = new ArrayList<>(List.of(program));
    command.addAll(arguments);
    command.add((load instanceof BenchWorkload.Watch ? "--put-total=" : "--total=") + requests);

    double cpuBefore = ProcessUsage.childrenCpuSeconds();
    window.opened();
    String output = execute(command, TIMEOUT.plus(duration));
    window.closed();
    BenchReport report = parse(load.name(), output, ProcessUsage.childrenCpuSeconds() - cpuBefore);
    requestsPerSecond.put(arguments, requests / report.seconds());
    return report;
  }

  /** The tool's arguments, except for the number of requests. */
  static List<String> arguments(
      BenchWorkload load, List<BenchEndpoint> endpoints, BenchKeySpace keys) {
    List<String> arguments = new ArrayList<>(subcommand(load, keys));
    arguments.add("--precise");
    arguments.add("--clients=" + clients(load));
    arguments.add("--conns=" + Math.min(clients(load), CONNECTIONS_MAX));
    arguments.add(
        endpoints.stream()
            .map(endpoint -> endpoint.host() + ":" + endpoint.port())
            .collect(Collectors.joining(",", "--endpoints=", "")));
    return arguments;
  }

  private static List<String> subcommand(BenchWorkload load, BenchKeySpace keys) {
    String valueSize = "--val-size=" + keys.valueBytes();
    if (load instanceof BenchWorkload.Put) {
      return List.of(
          "put", "--key-size=" + KEY_BYTES, "--key-space-size=" + keys.size(), valueSize);
    }
    if (load instanceof BenchWorkload.Range range) {
      return List.of(
          "range",
          keys.key(0).toStringUtf8(),
          "--consistency=" + (range.serializable() ? "s" : "l"));
    }
    if (load instanceof BenchWorkload.Txn) {
      return List.of("stm", "--keys=" + keys.size(), "--txn-wr-percent=100", valueSize);
    }
    if (load instanceof BenchWorkload.Watch watch) {
      return List.of("watch", "--streams=" + watch.streams(), "--watch-per-stream=1");
    }
    throw new IllegalArgumentException("etcd's benchmark has no load like " + load);
  }

  private static int clients(BenchWorkload load) {
    if (load instanceof BenchWorkload.Put put) {
      return put.by().callers();
    }
    if (load instanceof BenchWorkload.Range range) {
      return range.by().callers();
    }
    if (load instanceof BenchWorkload.Txn txn) {
      return txn.by().callers();
    }
    return ((BenchWorkload.Watch) load).writers();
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
      throw new BenchException("running " + program + ": " + e.getMessage(), e);
    }
  }

  /** Reads the tool's summary. Watch events get no latency, since the tool does not measure it. */
  static BenchReport parse(String load, String output, double clientCpuSeconds) {
    int events = output.indexOf(WATCH_EVENTS);
    String summary = output.substring(Math.max(0, events));
    double seconds = number(summary, "Total:\t");
    double rate = number(summary, "Requests/sec:\t");
    if (rate == 0) {
      throw new BenchException("etcd's benchmark completed no request:\n" + output);
    }
    LatencySummary latency =
        events >= 0
            ? new LatencySummary(0, 0, 0, 0, 0, 0)
            : new LatencySummary(
                1000 * number(summary, "Average:\t"),
                1000 * number(summary, "50% in "),
                1000 * number(summary, "90% in "),
                1000 * number(summary, "99% in "),
                1000 * number(summary, "99.9% in "),
                1000 * number(summary, "Slowest:\t"));
    Map<String, Long> errors =
        ERROR
            .matcher(summary)
            .results()
            .collect(Collectors.toMap(line -> line.group(2), line -> Long.valueOf(line.group(1))));
    return new BenchReport(
        load,
        seconds,
        Math.round(rate * seconds),
        latency,
        errors,
        Map.of(),
        clientCpuSeconds,
        List.of());
  }

  /** The number after a label; 0 if the label is absent, as high percentiles are in a small run. */
  private static double number(String summary, String label) {
    Matcher number = Pattern.compile("  " + Pattern.quote(label) + "([-+.e\\d]+)").matcher(summary);
    return number.find() ? Double.parseDouble(number.group(1)) : 0;
  }
}
