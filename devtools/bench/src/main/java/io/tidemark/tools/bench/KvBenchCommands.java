package io.tidemark.tools.bench;

import io.tidemark.tools.bench.runner.BenchWorkload;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The key-value subcommands of {@code bench}. */
final class KvBenchCommands {
  private KvBenchCommands() {}

  /** Base class with the concurrency and rate options. */
  abstract static class KvWorkloadCommand extends BenchCommand.WorkloadCommand {
    @Option(names = "--clients", defaultValue = "1", description = BenchCommand.CLIENTS_DESCRIPTION)
    private int clients;

    @Option(
        names = "--rate",
        defaultValue = "0",
        description =
            "Operations per second, with latency measured from the scheduled start; 0 runs a"
                + " closed loop (default: ${DEFAULT-VALUE}).")
    private int rate;

    BenchWorkload.Concurrency concurrency() {
      return new BenchWorkload.Concurrency(clients, rate);
    }
  }

  /** Base class with the options of the workloads that read. */
  abstract static class ReadWorkloadCommand extends KvWorkloadCommand {
    @Option(
        names = "--consistency",
        defaultValue = "l",
        description = "Read consistency: l (linearizable) or s (serializable).")
    private String consistency = "";

    @Option(
        names = "--fill",
        negatable = true,
        defaultValue = "true",
        fallbackValue = "true",
        description = BenchCommand.FILL_DESCRIPTION)
    private boolean fill;

    boolean isSerializable() {
      return switch (consistency) {
        case "l" -> false;
        case "s" -> true;
        default -> throw new IllegalArgumentException("--consistency must be l or s");
      };
    }

    @Override
    boolean shouldFill() {
      return fill;
    }
  }

  @Command(name = "put", description = "Benchmark puts of random keys.")
  static final class PutBenchCommand extends KvWorkloadCommand {
    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Put(concurrency());
    }
  }

  @Command(name = "range", description = "Benchmark reads of random keys.")
  static final class RangeBenchCommand extends ReadWorkloadCommand {
    @Option(
        names = "--limit",
        defaultValue = "0",
        description = "Maximum keys per read; 0 reads a single key (default: ${DEFAULT-VALUE}).")
    private int limit;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Range(concurrency(), isSerializable(), limit);
    }
  }

  @Command(
      name = "list",
      description = "Benchmark paginated listing of all keys, with the key count.")
  static final class ListBenchCommand extends ReadWorkloadCommand {
    @Option(
        names = "--limit",
        defaultValue = "500",
        description = "Keys per page (default: ${DEFAULT-VALUE}).")
    private int limit;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.PagedList(concurrency(), isSerializable(), limit);
    }
  }

  @Command(
      name = "txn",
      description = "Benchmark read-modify-write transactions guarded by the mod revision.")
  static final class TxnBenchCommand extends ReadWorkloadCommand {
    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Txn(concurrency(), isSerializable());
    }
  }

  @Command(
      name = "kubernetes",
      description =
          "Benchmark guarded updates of half-compressible values, with a prev_kv watch on each"
              + " endpoint. Compacts the history of the whole cluster.")
  static final class KubernetesBenchCommand extends BenchCommand.WorkloadCommand {
    @Option(
        names = "--clients",
        defaultValue = "64",
        description = BenchCommand.CLIENTS_DESCRIPTION)
    private int clients;

    @Option(
        names = "--compaction-interval",
        defaultValue = "3s",
        converter = DurationConverter.class,
        description = "Time between two compactions (default: ${DEFAULT-VALUE}).")
    private Duration compactionInterval = Duration.ZERO;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Kubernetes(clients, compactionInterval);
    }
  }

  @Command(name = "mixed", description = "Benchmark a mix of reads and puts of random keys.")
  static final class MixedBenchCommand extends ReadWorkloadCommand {
    @Option(
        names = "--reads",
        defaultValue = "80",
        description = "Percentage of operations that are reads (default: ${DEFAULT-VALUE}).")
    private int reads;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Mixed(concurrency(), isSerializable(), reads);
    }
  }
}
