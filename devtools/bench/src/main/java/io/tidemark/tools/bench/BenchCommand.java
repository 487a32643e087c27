package io.tidemark.tools.bench;

import io.grpc.StatusRuntimeException;
import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.ReportJson;
import io.tidemark.tools.bench.runner.BenchRunner;
import io.tidemark.tools.bench.runner.BenchWorkload;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The {@code tidemark-bench} command, with one subcommand per {@link BenchWorkload}. Exits with
 * status 1 if no operation succeeded.
 *
 * <p>{@link BenchMain} declares {@code --endpoints} (a string) and {@code --help} for all
 * subcommands. Requests are sent to the endpoints round-robin.
 */
@Command(
    name = "tidemark-bench",
    description = "Benchmark any etcd v3 API server and report throughput and latency.",
    subcommands = {
      KvBenchCommands.PutBenchCommand.class,
      KvBenchCommands.RangeBenchCommand.class,
      KvBenchCommands.ListBenchCommand.class,
      KvBenchCommands.TxnBenchCommand.class,
      KvBenchCommands.MixedBenchCommand.class,
      KvBenchCommands.KubernetesBenchCommand.class,
      BenchCommand.WatchFanOutCommand.class,
      BenchCommand.WatchLatencyCommand.class,
      BenchCommand.NoisyNeighborCommand.class,
    })
final class BenchCommand implements Runnable {
  static final String ENDPOINTS_OPTION = "--endpoints";

  static final String CLIENTS_DESCRIPTION =
      "Number of concurrent clients (default: ${DEFAULT-VALUE}).";
  static final String FILL_DESCRIPTION =
      "Write every key once before the benchmark (default: ${DEFAULT-VALUE}).";

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "missing workload; see tidemark-bench --help");
  }

  /** Base class of the subcommands: runs a workload and prints its report. */
  abstract static class WorkloadCommand implements Callable<Integer> {
    @Mixin private BenchOptions options = new BenchOptions();
    @Spec private CommandSpec spec = CommandSpec.create();

    abstract BenchWorkload workload();

    boolean shouldFill() {
      return false;
    }

    List<BenchEndpoint> endpoints() {
      OptionSpec option = spec.findOption(ENDPOINTS_OPTION);
      return BenchEndpoint.parseList(String.valueOf(option.<Object>getValue()));
    }

    BenchOptions options() {
      return options;
    }

    @Override
    public Integer call() throws InterruptedException {
      CommandLine commandLine = spec.commandLine();
      BenchRunner runner;
      BenchWorkload workload;
      try {
        runner = options.newRunner(endpoints());
        workload = workload();
      } catch (IllegalArgumentException e) {
        throw new ParameterException(commandLine, String.valueOf(e.getMessage()), e);
      }
      BenchReport report;
      try {
        if (shouldFill()) {
          runner.fill();
        }
        report = runner.run(workload);
      } catch (BenchException | StatusRuntimeException e) {
        commandLine.getErr().println("Error: " + BenchException.describe(e));
        return 1;
      }
      PrintWriter out = commandLine.getOut();
      out.print(options.json ? ReportJson.encode(report.toJson()) + "\n" : report.toText());
      out.flush();
      return report.operations() == 0 ? 1 : 0;
    }
  }

  /** Base class of the workloads that can watch and write on different endpoints. */
  abstract static class WatchWorkloadCommand extends WorkloadCommand {
    @Option(
        names = "--watch-endpoints",
        description = "Comma-separated endpoints to watch on (default: --endpoints).")
    private @Nullable String watchEndpoints;

    @Option(
        names = "--rate",
        defaultValue = "1000",
        description = "Puts per second; 0 runs a closed loop (default: ${DEFAULT-VALUE}).")
    private int rate;

    int rate() {
      return rate;
    }

    List<BenchEndpoint> watchEndpoints() {
      return watchEndpoints == null ? endpoints() : BenchEndpoint.parseList(watchEndpoints);
    }
  }

  @Command(
      name = "watch",
      description = "Benchmark watch fan-out: every stream receives every event.")
  static final class WatchFanOutCommand extends WatchWorkloadCommand {
    @Option(
        names = "--streams",
        defaultValue = "100",
        description = "Number of streams that watch the prefix (default: ${DEFAULT-VALUE}).")
    private int streams;

    @Option(
        names = "--writers",
        defaultValue = "16",
        description = "Maximum number of puts in flight (default: ${DEFAULT-VALUE}).")
    private int writers;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Watch("watch", watchEndpoints(), streams, writers, rate());
    }
  }

  @Command(
      name = "watch-latency",
      description = "Measure the latency from a put to its event at one watcher.")
  static final class WatchLatencyCommand extends WatchWorkloadCommand {
    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Watch(
          "watch-latency", watchEndpoints().subList(0, 1), 1, 256, rate());
    }
  }

  @Command(
      name = "noisy-neighbor",
      description =
          "Measure put latency while another client saturates the cluster with large puts.")
  static final class NoisyNeighborCommand extends WorkloadCommand {
    @Option(
        names = "--rate",
        defaultValue = "1000",
        description = "Background puts per second (default: ${DEFAULT-VALUE}).")
    private int rate;

    @Option(
        names = "--noisy-puts",
        defaultValue = "500",
        description = "Concurrent puts of the other client (default: ${DEFAULT-VALUE}).")
    private int puts;

    @Option(
        names = "--noisy-value-bytes",
        defaultValue = "65536",
        description = "Size of the other client's values (default: ${DEFAULT-VALUE}).")
    private int valueBytes;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.NoisyNeighbor(puts, valueBytes, rate);
    }
  }
}
