package io.tidemark.tools.bench;

import io.tidemark.tools.bench.workload.BenchWorkload;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The lease subcommands of {@code bench}. */
final class LeaseBenchCommands {
  private LeaseBenchCommands() {}

  @Command(
      name = "lease-keepalive",
      description = "Benchmark lease keep-alives; an expired lease counts as an error.")
  static final class KeepAliveCommand extends BenchCommand.WorkloadCommand {
    @Option(
        names = "--leases",
        defaultValue = "10000",
        description = "Number of leases, one key each (default: ${DEFAULT-VALUE}).")
    private int leases;

    @Option(
        names = "--streams",
        defaultValue = "16",
        description = "Number of keep-alive streams (default: ${DEFAULT-VALUE}).")
    private int streams;

    @Option(
        names = "--ttl",
        defaultValue = "60",
        description = "Lease TTL in seconds (default: ${DEFAULT-VALUE}).")
    private long ttl;

    @Option(
        names = "--interval",
        defaultValue = "20s",
        converter = DurationConverter.class,
        description =
            "Interval between keep-alives of a lease; 0s sends as fast as possible (default:"
                + " ${DEFAULT-VALUE}).")
    private Duration interval = Duration.ZERO;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.LeaseKeepAlive(leases, streams, ttl, interval);
    }
  }

  @Command(
      name = "lease-churn",
      description = "Benchmark granting a lease, attaching a key and revoking the lease.")
  static final class ChurnCommand extends BenchCommand.WorkloadCommand {
    @Option(names = "--clients", defaultValue = "1", description = BenchCommand.CLIENTS_DESCRIPTION)
    private int clients;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.LeaseChurn(clients);
    }
  }

  @Command(
      name = "lease-expire",
      description =
          "Measure the expiry rate of leases that expire together, and put latency meanwhile.")
  static final class ExpireCommand extends BenchCommand.BackgroundPutsCommand {
    @Option(
        names = "--leases",
        defaultValue = "10000",
        description = "Number of leases, one key each (default: ${DEFAULT-VALUE}).")
    private int leases;

    @Option(
        names = "--ttl",
        defaultValue = "60",
        description =
            "Seconds until the leases expire; must cover granting them, --warmup and"
                + " --duration (default: ${DEFAULT-VALUE}).")
    private long ttl;

    @Override
    BenchWorkload workload() {
      return new BenchWorkload.LeaseExpire(leases, ttl, rate());
    }
  }
}
