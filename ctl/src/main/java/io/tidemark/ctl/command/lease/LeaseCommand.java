package io.tidemark.ctl.command.lease;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.LeaseKeepAliveClient;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.Printer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code lease grant|revoke|timetolive|list|keep-alive} commands. */
@Command(name = "lease", description = "Manage leases.")
public final class LeaseCommand extends CliCommand {
  @Command(description = "Grant a lease with a TTL in seconds.")
  void grant(
      @Parameters(arity = "0..*", paramLabel = "TTL", hideParamSyntax = true)
          @Nullable List<String> args) {
    String arg = onlyArgument(args, "lease grant command needs TTL argument");
    long ttl =
        GoFormat.parseInteger(
            arg, 10, true, error -> CommandException.badArguments("bad TTL (" + error + ")"));
    var request = LeaseGrantRequest.newBuilder().setTTL(ttl).build();
    context()
        .printer()
        .grant(attempt("grant", connection -> connection.lease().leaseGrant(request)));
  }

  @Command(description = "Revoke a lease and delete its keys.")
  void revoke(
      @Parameters(arity = "0..*", paramLabel = "LEASE", hideParamSyntax = true)
          @Nullable List<String> args) {
    long id = parseLeaseId(onlyArgument(args, "lease revoke command needs 1 argument"));
    var request = LeaseRevokeRequest.newBuilder().setID(id).build();
    Printer printer = context().printer();
    printer.revoke(id, attempt("revoke", connection -> connection.lease().leaseRevoke(request)));
  }

  private <T> T attempt(String verb, Function<ClusterConnection, T> rpc) {
    try {
      return context().call(rpc);
    } catch (StatusRuntimeException e) {
      throw new CommandException(
          RpcErrorFormatter.exitCode(e),
          "failed to " + verb + " lease (" + RpcErrorFormatter.message(e) + ")");
    }
  }

  /** As in etcdctl, any failure of a query counts as a failed connection. */
  private <T> T query(Function<ClusterConnection, T> rpc) {
    try {
      return context().call(rpc);
    } catch (StatusRuntimeException e) {
      throw new CommandException(CommandException.BAD_CONNECTION, RpcErrorFormatter.message(e));
    }
  }

  @Command(name = "timetolive", description = "Show the remaining TTL of a lease.")
  void timeToLive(
      @Parameters(arity = "0..*", paramLabel = "LEASE", hideParamSyntax = true)
          @Nullable List<String> args,
      @Option(names = "--keys", description = "Also print the keys attached to the lease.")
          boolean keys) {
    long id =
        parseLeaseId(onlyArgument(args, "lease timetolive command needs lease ID as argument"));
    var request = LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build();
    Printer printer = context().printer();
    printer.timeToLive(query(connection -> connection.lease().leaseTimeToLive(request)), keys);
  }

  @Command(description = "List all leases.")
  void list() {
    var request = LeaseLeasesRequest.getDefaultInstance();
    Printer printer = context().printer();
    printer.leases(query(connection -> connection.lease().leaseLeases(request)));
  }

  /** Renews a lease, either once or until it expires or is revoked. */
  @Command(name = "keep-alive", description = "Keep a lease alive until interrupted.")
  void keepAlive(
      @Parameters(arity = "0..*", paramLabel = "LEASE", hideParamSyntax = true)
          @Nullable List<String> args,
      @Option(names = "--once", description = "Renew the lease once and exit.") boolean once) {
    long id =
        parseLeaseId(onlyArgument(args, "lease keep-alive command needs lease ID as argument"));
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      LeaseKeepAliveResponse response = LeaseKeepAliveClient.keepAliveOnce(connection, id);
      while (response.getTTL() > 0) {
        printer.keepAlive(response);
        out().flush();
        if (once) {
          return;
        }
        Deadline expiry = Deadline.after(response.getTTL(), TimeUnit.SECONDS);
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(response.getTTL()) / 3);
        try {
          response = LeaseKeepAliveClient.keepAliveBefore(expiry, connection, id);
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
      throw new CommandException(
          CommandException.BAD_CONNECTION, EtcdError.LEASE_NOT_FOUND.message());
    }
    out().printf("lease %016x expired or revoked.\n", id);
  }

  private static long parseLeaseId(String arg) {
    return GoFormat.parseInteger(
        arg,
        16,
        true,
        error ->
            CommandException.badArguments("bad lease ID arg (" + error + "), expecting ID in Hex"));
  }
}
