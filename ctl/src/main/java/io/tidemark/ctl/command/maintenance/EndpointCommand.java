package io.tidemark.ctl.command.maintenance;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.EndpointHealth;
import io.tidemark.ctl.output.EndpointStatus;
import io.tidemark.ctl.output.Printer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code endpoint status} and {@code endpoint health} commands, which query each endpoint
 * separately.
 */
@Command(name = "endpoint", description = "Query individual endpoints.")
public final class EndpointCommand {
  private EndpointCommand() {}

  public static EndpointCommand group() {
    return new EndpointCommand();
  }

  /**
   * Returns the configured endpoints or, if {@code cluster} is true, the client URLs of all
   * members.
   */
  public static List<ClientEndpoint> resolveEndpoints(CliContext context, boolean cluster) {
    if (!cluster) {
      return context.endpoints();
    }
    try (ClusterConnection clusterConnection = context.connect()) {
      return clusterConnection
          .withCommandTimeout(ClusterGrpc.newBlockingStub(clusterConnection.channel()))
          .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
          .getMembersList()
          .stream()
          .map(Member::getClientURLsList)
          .flatMap(List::stream)
          .map(ClientEndpoint::parse)
          .toList();
    }
  }

  /** Prints the version, database size, leadership, Raft indexes and lag of each endpoint. */
  @Command(name = "status", description = "Show the status and replication lag of each endpoint.")
  public static final class StatusCommand implements Callable<Integer> {
    private final CliContext context;

    @Option(names = "--cluster", description = "Use all endpoints from the cluster member list.")
    boolean cluster;

    public StatusCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Printer printer = context.printer();
      List<EndpointStatus> results = new ArrayList<>();
      int exitCode = 0;
      for (ClientEndpoint clientEndpoint : resolveEndpoints(context, cluster)) {
        try (ClusterConnection clusterConnection = context.connect(clientEndpoint)) {
          StatusResponse status =
              clusterConnection
                  .withCommandTimeout(MaintenanceGrpc.newBlockingStub(clusterConnection.channel()))
                  .status(StatusRequest.getDefaultInstance());
          EndpointStatus.Lag lag = new LagClient(context.options()).fetchLag(clientEndpoint);
          results.add(new EndpointStatus(clientEndpoint.text(), status, lag));
        } catch (StatusRuntimeException e) {
          context
              .err()
              .println(
                  "Failed to get the status of endpoint "
                      + clientEndpoint.text()
                      + " ("
                      + RpcErrorFormatter.message(e)
                      + ")");
          exitCode = CommandException.ERROR;
        }
      }
      printer.endpointStatus(results);
      return exitCode;
    }
  }

  /** Checks that each endpoint serves a linearizable read and reports no active alarm. */
  @Command(name = "health", description = "Check the health of each endpoint.")
  public static final class HealthCommand implements Callable<Integer> {
    private final CliContext context;

    @Option(names = "--cluster", description = "Use all endpoints from the cluster member list.")
    boolean cluster;

    public HealthCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Printer printer = context.printer();
      List<EndpointHealth> results =
          resolveEndpoints(context, cluster).stream().map(this::probe).toList();
      printer.endpointHealth(results);
      if (!results.stream().allMatch(EndpointHealth::isHealthy)) {
        context.out().flush();
        throw new CommandException(CommandException.ERROR, "unhealthy cluster");
      }
      return 0;
    }

    private EndpointHealth probe(ClientEndpoint clientEndpoint) {
      long startNanos = System.nanoTime();
      String error = "";
      try (ClusterConnection clusterConnection = context.connect(clientEndpoint)) {
        clusterConnection
            .withCommandTimeout(KVGrpc.newBlockingStub(clusterConnection.channel()))
            .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("health")).build());
        long elapsed = System.nanoTime() - startNanos;
        AlarmResponse alarms =
            clusterConnection
                .withCommandTimeout(MaintenanceGrpc.newBlockingStub(clusterConnection.channel()))
                .alarm(AlarmRequest.getDefaultInstance());
        error = formatAlarms(alarms.getAlarmsList());
        return new EndpointHealth(clientEndpoint.text(), Duration.ofNanos(elapsed), error);
      } catch (StatusRuntimeException e) {
        // Two errors count as healthy. PERMISSION_DENIED shows that the member serves requests.
        // UNIMPLEMENTED means that the read
        // succeeded and the member does not support the Alarm RPC.
        boolean responded =
            e.getStatus().getCode() == Status.Code.PERMISSION_DENIED
                || e.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
        error = responded ? "" : RpcErrorFormatter.message(e);
        return new EndpointHealth(
            clientEndpoint.text(), Duration.ofNanos(System.nanoTime() - startNanos), error);
      }
    }

    private static String formatAlarms(List<AlarmMember> alarms) {
      return alarms.isEmpty()
          ? ""
          : alarms.stream()
              .map(alarm -> alarm.getAlarm().name())
              .collect(Collectors.joining(" ", "Active Alarm(s): ", ""));
    }
  }
}
