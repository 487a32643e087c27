package io.tidemark.ctl.bench;

import io.tidemark.ctl.bench.workload.BenchWorkload;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The subcommands of {@code bench} for keys. */
final class KvBenchCommands {
  private KvBenchCommands() {}

  /** The flags of all that callers do. */
  abstract static class KvWorkloadCommand extends BenchCommand.WorkloadCommand {
    @Option(names = "--callers", defaultValue = "1", description = BenchCommand.CLIENTS_DESCRIPTION)
    private int callers;

    @Option(
        names = "--rate",
        defaultValue = "0",
        description =
            "operations a second, timed from when they are due; 0: each when the caller's last has"
                + " ended (default: ${DEFAULT-VALUE})")
    private int rate;

    BenchWorkload.Concurrency concurrency() {
      return new BenchWorkload.Concurrency(callers, rate);
    }
  }

  /** The flags of what reads. */
  abstract static class ReadWorkloadCommand extends KvWorkloadCommand {
    @Option(
        names = "--consistency",
        defaultValue = "l",
        description = "l (linearizable) or s (serializable) reads")
    private String consistency = "";

    @Option(
        names = "--fill",
        negatable = true,
        defaultValue = "true",
        fallbackValue = "true",
        description = BenchCommand.FILL_DESCRIPTION)
    private boolean fill;

    @Option(
        names = "--fill-from",
        defaultValue = "0",
        description = "number of keys that are there already (default: ${DEFAULT-VALUE})")
    private int fillFrom;

    boolean isSerializable() {
      return switch (consistency) {
        case "l" -> false;
        case "s" -> true;
        default -> throw new IllegalArgumentException("--consistency is l or s");
      };
    }

    @Override
    boolean shouldFill() {
      return fill;
    }

    @Override
    int fillFrom() {
      return fillFrom;
    }
  }

  @Command(name = "put", description = "puts of random keys")
  static final class PutBenchCommand extends KvWorkloadCommand {
    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Put(concurrency());
    }
  }

  @Command(name = "range", description = "reads of random keys")
  static final class RangeBenchCommand extends ReadWorkloadCommand {
    @Option(
        names = "--limit",
        defaultValue = "0",
        description = "keys per read; 0: the single key (default: ${DEFAULT-VALUE})")
    private int limit;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Range(concurrency(), isSerializable(), limit);
    }
  }

  @Command(name = "list", description = "all keys, page by page, with their number")
  static final class ListBenchCommand extends ReadWorkloadCommand {
    @Option(
        names = "--limit",
        defaultValue = "500",
        description = "keys per page (default: ${DEFAULT-VALUE})")
    private int limit;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.PagedList(concurrency(), isSerializable(), limit);
    }
  }

  @Command(name = "txn", description = "read-modify-write guarded by mod revision")
  static final class TxnBenchCommand extends ReadWorkloadCommand {
    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Txn(concurrency(), isSerializable());
    }
  }

  @Command(name = "mixed", description = "reads and puts of random keys")
  static final class MixedBenchCommand extends ReadWorkloadCommand {
    @Option(
        names = "--reads",
        defaultValue = "80",
        description = "how many of a hundred are reads (default: ${DEFAULT-VALUE})")
    private int reads;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Mixed(concurrency(), isSerializable(), reads);
    }
  }
}
