package io.tidemark.ctl.command.lease;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.LeaseKeepAliveClient;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.LeasePrinter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code lease grant|revoke|timetolive|list|keep-alive} commands. */
@Command(name = "lease", description = "Manage leases.")
public final class LeaseCommand {
  private static final String NOT_FOUND = "etcdserver: requested lease not found";

  private LeaseCommand() {}

  public static LeaseCommand group() {
    return new LeaseCommand();
  }

  private static long parseLeaseId(String arg) {
    try {
      return Long.parseLong(arg, 16);
    } catch (NumberFormatException e) {
      throw CommandException.badArguments(
          "bad lease ID arg (strconv.ParseInt: parsing "
              + GoFormat.quote(arg)
              + ": invalid syntax), expecting ID in Hex");
    }
  }

  private static String requireSingleArg(List<String> args, String usageError) {
    if (args.size() != 1) {
      throw CommandException.badArguments(usageError);
    }
    return args.get(0);
  }

  /** Grants a lease. */
  @Command(name = "grant", description = "Grant a lease with a TTL in seconds.")
  public static final class GrantCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "TTL", hideParamSyntax = true)
    List<String> args = List.of();

    public GrantCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      String arg = requireSingleArg(args, "lease grant command needs TTL argument");
      long ttl;
      try {
        ttl = Long.parseLong(arg);
      } catch (NumberFormatException e) {
        throw CommandException.badArguments(
            "bad TTL (strconv.ParseInt: parsing " + GoFormat.quote(arg) + ": invalid syntax)");
      }
      LeasePrinter printer = context.leasePrinter();
      try (ClusterConnection clusterConnection = context.connect()) {
        printer.grant(
            clusterConnection
                .withCommandTimeout(LeaseGrpc.newBlockingStub(clusterConnection.channel()))
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttl).build()));
      } catch (StatusRuntimeException e) {
        throw new CommandException(
            RpcErrorFormatter.exitCode(e),
            "failed to grant lease (" + RpcErrorFormatter.message(e) + ")");
      }
      return 0;
    }
  }

  /** Revokes a lease. */
  @Command(name = "revoke", description = "Revoke a lease and delete its keys.")
  public static final class RevokeCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "LEASE", hideParamSyntax = true)
    List<String> args = List.of();

    public RevokeCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      long id = parseLeaseId(requireSingleArg(args, "lease revoke command needs 1 argument"));
      LeasePrinter printer = context.leasePrinter();
      try (ClusterConnection clusterConnection = context.connect()) {
        printer.revoke(
            id,
            clusterConnection
                .withCommandTimeout(LeaseGrpc.newBlockingStub(clusterConnection.channel()))
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
      } catch (StatusRuntimeException e) {
        throw new CommandException(
            RpcErrorFormatter.exitCode(e),
            "failed to revoke lease (" + RpcErrorFormatter.message(e) + ")");
      }
      return 0;
    }
  }

  /** Prints the remaining TTL of a lease. */
  @Command(name = "timetolive", description = "Show the remaining TTL of a lease.")
  public static final class TimeToLiveCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "LEASE", hideParamSyntax = true)
    List<String> args = List.of();

    @Option(names = "--keys", description = "Also print the keys attached to the lease.")
    boolean keys;

    public TimeToLiveCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      long id =
          parseLeaseId(
              requireSingleArg(args, "lease timetolive command needs lease ID as argument"));
      LeasePrinter printer = context.leasePrinter();
      try (ClusterConnection clusterConnection = context.connect()) {
        printer.timeToLive(
            clusterConnection
                .withCommandTimeout(LeaseGrpc.newBlockingStub(clusterConnection.channel()))
                .leaseTimeToLive(
                    LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build()),
            keys);
      }
      return 0;
    }
  }

  /** Lists all leases. */
  @Command(name = "list", description = "List all leases.")
  public static final class ListCommand implements Callable<Integer> {
    private final CliContext context;

    public ListCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      LeasePrinter printer = context.leasePrinter();
      try (ClusterConnection clusterConnection = context.connect()) {
        printer.leases(
            clusterConnection
                .withCommandTimeout(LeaseGrpc.newBlockingStub(clusterConnection.channel()))
                .leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
      }
      return 0;
    }
  }

  /** Renews a lease, either once or until it expires or is revoked. */
  @Command(name = "keep-alive", description = "Keep a lease alive until interrupted.")
  public static final class KeepAliveCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "LEASE", hideParamSyntax = true)
    List<String> args = List.of();

    @Option(names = "--once", description = "Renew the lease once and exit.")
    boolean once;

    public KeepAliveCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      long id =
          parseLeaseId(
              requireSingleArg(args, "lease keep-alive command needs lease ID as argument"));
      LeasePrinter printer = context.leasePrinter();
      try (ClusterConnection clusterConnection = context.connect()) {
        LeaseKeepAliveResponse response = LeaseKeepAliveClient.keepAliveOnce(clusterConnection, id);
        while (response.getTTL() > 0) {
          printer.keepAlive(response);
          if (once) {
            return 0;
          }
          Deadline expiry = Deadline.after(response.getTTL(), TimeUnit.SECONDS);
          LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(response.getTTL()) / 3);
          try {
            response = LeaseKeepAliveClient.keepAliveBefore(expiry, clusterConnection, id);
          } catch (StatusRuntimeException e) {
            if (!expiry.isExpired()) {
              throw e;
            }
            // Like etcdctl, treats the lease as expired if no member responded within its TTL.
            break;
          }
        }
      }
      if (once) {
        throw new CommandException(CommandException.BAD_CONNECTION, NOT_FOUND);
      }
      context.out().print("lease " + LeasePrinter.formatId(id) + " expired or revoked.\n");
      return 0;
    }
  }
}
