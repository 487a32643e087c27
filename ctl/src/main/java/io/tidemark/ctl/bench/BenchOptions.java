package io.tidemark.ctl.bench;

import io.tidemark.ctl.bench.client.BenchEndpoint;
import io.tidemark.ctl.bench.client.BenchTarget;
import io.tidemark.ctl.bench.report.BenchPhases;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.runner.BenchRunner;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags that every load takes. Filled in by the command line parser. */
final class BenchOptions {
  @Option(
      names = "--duration",
      defaultValue = "10s",
      converter = DurationConverter.class,
      description = "measured time, as 500ms, 10s or 2m (default: ${DEFAULT-VALUE})")
  Duration duration = Duration.ZERO;

  @Option(
      names = "--warmup",
      defaultValue = "3s",
      converter = DurationConverter.class,
      description = "time before that, discarded (default: ${DEFAULT-VALUE})")
  Duration warmup = Duration.ZERO;

  @Option(
      names = "--value-bytes",
      defaultValue = "256",
      description = "length of a value (default: ${DEFAULT-VALUE})")
  int valueBytes;

  @Option(
      names = "--key-space",
      defaultValue = "10000",
      description = "number of different keys (default: ${DEFAULT-VALUE})")
  int keySpace;

  @Option(
      names = "--prefix",
      defaultValue = "bench/",
      description = "what every key begins with (default: ${DEFAULT-VALUE})")
  String prefix = "";

  @Option(
      names = "--seed",
      defaultValue = "1",
      description = "for keys and values (default: ${DEFAULT-VALUE})")
  long seed;

  @Option(
      names = "--connections",
      defaultValue = "2",
      description = "connections per endpoint (default: ${DEFAULT-VALUE})")
  int connections;

  @Option(
      names = "--loops",
      defaultValue = "1",
      description = "event loop threads of the client (default: ${DEFAULT-VALUE})")
  int loops;

  @Option(
      names = "--zipf",
      description = "choose keys by Zipf's law, few of them often, instead of all alike")
  boolean zipf;

  @Option(names = "--json", description = "print one JSON object")
  boolean json;

  @Option(names = "--html", description = "file for a page with plots")
  @Nullable Path html;

  BenchRunner newRunner(List<BenchEndpoint> endpoints) {
    return new BenchRunner(
        new BenchTarget(endpoints, connections, loops),
        new BenchKeySpace(prefix, keySpace, valueBytes, seed, zipf),
        BenchPhases.of(warmup, duration),
        MeasurementListener.noop());
  }
}
