package io.tidemark.tools.bench;

import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import io.tidemark.tools.bench.runner.BenchRunner;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Option;

/** The options common to all workloads. Populated by picocli. */
final class BenchOptions {
  @Option(
      names = "--duration",
      defaultValue = "10s",
      converter = DurationConverter.class,
      description = "Measurement time, such as 500ms, 10s or 2m (default: ${DEFAULT-VALUE}).")
  Duration duration = Duration.ZERO;

  @Option(
      names = "--warmup",
      defaultValue = "3s",
      converter = DurationConverter.class,
      description = "Warm-up time before the measurement (default: ${DEFAULT-VALUE}).")
  Duration warmup = Duration.ZERO;

  @Option(
      names = "--value-bytes",
      defaultValue = "256",
      description = "Value size in bytes (default: ${DEFAULT-VALUE}).")
  int valueBytes;

  @Option(
      names = "--key-space",
      defaultValue = "10000",
      description = "Number of distinct keys (default: ${DEFAULT-VALUE}).")
  int keySpace;

  @Option(
      names = "--prefix",
      defaultValue = "bench/",
      description = "Prefix of all keys (default: ${DEFAULT-VALUE}).")
  String prefix = "";

  @Option(
      names = "--seed",
      defaultValue = "1",
      description = "Random seed for keys and values (default: ${DEFAULT-VALUE}).")
  long seed;

  @Option(
      names = "--connections",
      defaultValue = "2",
      description = "Connections per endpoint (default: ${DEFAULT-VALUE}).")
  int connections;

  @Option(
      names = "--event-loops",
      defaultValue = "1",
      description = "Number of client event loop threads (default: ${DEFAULT-VALUE}).")
  int eventLoops;

  @Option(names = "--json", description = "Print the report as one JSON object.")
  boolean json;

  BenchRunner newRunner(List<BenchEndpoint> endpoints) {
    return new BenchRunner(
        new BenchTarget(endpoints, connections, eventLoops),
        new BenchKeySpace(prefix, keySpace, valueBytes, seed),
        BenchPhases.of(warmup, duration),
        MeasurementListener.noop());
  }
}
