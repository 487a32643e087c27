package io.tidemark.ctl.bench;

import io.tidemark.ctl.bench.client.BenchEndpoint;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.report.BenchHtmlReport;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.ReportJson;
import io.tidemark.ctl.bench.runner.BenchRunner;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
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
 * {@code bench} and its subcommands, one for each kind of {@link BenchWorkload}. Exit status 1 when
 * nothing succeeded.
 *
 * <p>The root command declares {@code --endpoints}, a string, and {@code --help} for all
 * subcommands; calls go to the endpoints in turn.
 */
@Command(
    name = "bench",
    description = "Loads any server of the etcd v3 API and reports rates and latencies",
    subcommands = {
      KvBenchCommands.PutBenchCommand.class,
      KvBenchCommands.RangeBenchCommand.class,
      KvBenchCommands.ListBenchCommand.class,
      KvBenchCommands.TxnBenchCommand.class,
      KvBenchCommands.MixedBenchCommand.class,
      BenchCommand.WatchFanOutCommand.class,
      BenchCommand.WatchLatencyCommand.class,
      BenchCommand.WatchIdleCommand.class,
      BenchCommand.WatchMoveCommand.class,
      BenchCommand.WatchStallCommand.class,
      BenchCommand.WatchBehindCommand.class,
      LeaseBenchCommands.KeepAliveCommand.class,
      LeaseBenchCommands.ChurnCommand.class,
      LeaseBenchCommands.ExpireCommand.class,
      BenchCommand.BackupCommand.class
    })
public final class BenchCommand implements Runnable {
  static final String ENDPOINTS_OPTION = "--endpoints";

  static final String CLIENTS_DESCRIPTION = "concurrent callers (default: ${DEFAULT-VALUE})";
  static final String FILL_DESCRIPTION = "put every key once before (default: ${DEFAULT-VALUE})";

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "bench what? See bench --help");
  }

  /** What the subcommands share. */
  abstract static class WorkloadCommand implements Callable<Integer> {
    @Mixin private BenchOptions options = new BenchOptions();
    @Spec private CommandSpec spec = CommandSpec.create();

    abstract BenchWorkload workload();

    boolean shouldFill() {
      return false;
    }

    int fillFrom() {
      return 0;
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
          runner.fill(fillFrom());
        }
        report = runner.run(workload);
        if (options.html != null) {
          Files.writeString(options.html, BenchHtmlReport.render(report));
        }
      } catch (BenchException | IOException e) {
        commandLine.getErr().println("Error: " + e.getMessage());
        return 1;
      }
      PrintWriter out = commandLine.getOut();
      out.print(options.json ? ReportJson.encode(report.toJson()) + "\n" : report.toText());
      out.flush();
      return report.operations() == 0 ? 1 : 0;
    }
  }

  /** What is measured by the puts beside it. */
  abstract static class BackgroundPutsCommand extends WorkloadCommand {
    @Option(
        names = "--rate",
        defaultValue = "1000",
        description = "puts a second (default: ${DEFAULT-VALUE})")
    private int rate;

    int rate() {
      return rate;
    }
  }

  /** The flags of watch loads that may watch elsewhere than they write. */
  abstract static class WatchWorkloadCommand extends WorkloadCommand {
    @Option(
        names = "--watch-endpoints",
        description = "comma list of endpoints to watch on (default: --endpoints)")
    private @Nullable String watchEndpoints;

    @Option(
        names = "--rate",
        defaultValue = "1000",
        description = "puts a second; 0: closed loop (default: ${DEFAULT-VALUE})")
    private int rate;

    int rate() {
      return rate;
    }

    List<BenchEndpoint> watchEndpoints() {
      return watchEndpoints == null ? endpoints() : BenchEndpoint.parseList(watchEndpoints);
    }
  }

  @Command(name = "watch", description = "fan-out: every stream gets every event")
  static final class WatchFanOutCommand extends WatchWorkloadCommand {
    @Option(
        names = "--streams",
        defaultValue = "100",
        description = "streams that watch the prefix (default: ${DEFAULT-VALUE})")
    private int streams;

    @Option(
        names = "--writers",
        defaultValue = "16",
        description = "most puts under way (default: ${DEFAULT-VALUE})")
    private int writers;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Watch("watch", watchEndpoints(), streams, writers, rate());
    }
  }

  @Command(
      name = "watch-latency",
      description = "time from a put's call to its event at one watcher")
  static final class WatchLatencyCommand extends WatchWorkloadCommand {
    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Watch(
          "watch-latency", watchEndpoints().subList(0, 1), 1, 256, rate());
    }
  }

  @Command(
      name = "watch-idle",
      description = "watchers of keys that nobody writes, and what puts feel of them")
  static final class WatchIdleCommand extends BackgroundPutsCommand {
    @Option(
        names = "--watchers",
        defaultValue = "10000",
        description = "watchers of a key each (default: ${DEFAULT-VALUE})")
    private int watchers;

    @Option(
        names = "--streams",
        defaultValue = "100",
        description = "streams that they share (default: ${DEFAULT-VALUE})")
    private int streams;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.WatchIdle(watchers, streams, rate());
    }
  }

  @Command(
      name = "watch-move",
      description =
          "idle watchers that lose their connections and come back at --watch-endpoints, and what"
              + " puts feel of it")
  static final class WatchMoveCommand extends WatchWorkloadCommand {
    @Option(
        names = "--watchers",
        defaultValue = "100000",
        description = "watchers of a key each (default: ${DEFAULT-VALUE})")
    private int watchers;

    @Option(
        names = "--streams",
        defaultValue = "1000",
        description = "streams that they share (default: ${DEFAULT-VALUE})")
    private int streams;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.WatchMove(watchEndpoints(), watchers, streams, rate());
    }
  }

  @Command(
      name = "watch-stall",
      description =
          "streams that stop reading for the measured time and then go on, and what puts feel of"
              + " it")
  static final class WatchStallCommand extends BackgroundPutsCommand {
    @Option(
        names = "--streams",
        defaultValue = "1000",
        description = "streams that watch the prefix (default: ${DEFAULT-VALUE})")
    private int streams;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.WatchStall(streams, rate());
    }
  }

  @Command(
      name = "watch-behind",
      description =
          "watchers that begin many revisions ago, in turn and for 30 s each at most,"
              + " and what puts feel of it")
  static final class WatchBehindCommand extends BackgroundPutsCommand {
    @Option(
        names = "--revisions",
        defaultValue = "100000",
        description = "how far behind it begins (default: ${DEFAULT-VALUE})")
    private int revisions;

    @Option(
        names = "--matching-one-in",
        defaultValue = "1",
        description = "one in so many of them matches (default: ${DEFAULT-VALUE})")
    private int matchingOneIn;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.WatchBehind(revisions, matchingOneIn, rate());
    }
  }

  @Command(name = "backup", description = "backups of the first member, and what puts feel of it")
  static final class BackupCommand extends BackgroundPutsCommand {
    @Option(
        names = "--fill",
        negatable = true,
        defaultValue = "true",
        fallbackValue = "true",
        description = FILL_DESCRIPTION)
    private boolean fill;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.Backup(rate());
    }

    @Override
    boolean shouldFill() {
      return fill;
    }
  }
}
