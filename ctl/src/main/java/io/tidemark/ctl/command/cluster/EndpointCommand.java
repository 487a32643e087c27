package io.tidemark.ctl.command.cluster;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.HashKVRequest;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.command.EndpointSelection;
import io.tidemark.ctl.output.EndpointHashKv;
import io.tidemark.ctl.output.EndpointHealth;
import io.tidemark.ctl.output.EndpointStatus;
import io.tidemark.ctl.output.Printer;
import io.tidemark.ctl.output.SimplePrinter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code endpoint status|health|hashkv} commands, which query each endpoint separately. */
@Command(name = "endpoint", description = "Query individual endpoints.")
public final class EndpointCommand extends CliCommand {
  @Command(
      description = {
        "Show the status and replication lag of each endpoint.",
        "A terminal gets a summary with the names of the members; -w table has all columns."
      })
  int status(@Mixin EndpointSelection selection) {
    Printer printer = context().printer();
    List<EndpointStatus> results = new ArrayList<>();
    Map<Long, String> names = new HashMap<>();
    int exitCode = 0;
    for (ClientEndpoint endpoint : selection.resolve(context())) {
      try (ClusterConnection connection = context().connect(endpoint)) {
        StatusResponse status = connection.maintenance().status(StatusRequest.getDefaultInstance());
        EndpointStatus.Lag lag = LagClient.fetchLag(context().options(), endpoint);
        results.add(new EndpointStatus(endpoint.text(), status, lag, null));
        if (!names.containsKey(status.getHeader().getMemberId())) {
          names.putAll(fetchNames(connection));
        }
      } catch (StatusRuntimeException e) {
        String error = RpcErrorFormatter.message(e);
        err().printf("Failed to get the status of endpoint %s (%s)%n", endpoint.text(), error);
        exitCode = CommandException.ERROR;
      }
    }
    // A learner may not serve the member list, so its name can come from a later endpoint.
    results.replaceAll(result ->
        new EndpointStatus(
            result.endpoint(),
            result.status(),
            result.lag(),
            names.get(result.status().getHeader().getMemberId())));
    printer.endpointStatus(results);
    return exitCode;
  }

  /** Needs no quorum, and returns no names if the member refuses: the status matters more. */
  private static Map<Long, String> fetchNames(ClusterConnection connection) {
    try {
      return connection
          .cluster()
          .memberList(MemberListRequest.getDefaultInstance())
          .getMembersList()
          .stream()
          .filter(member -> !member.getName().isEmpty())
          .collect(Collectors.toMap(Member::getID, Member::getName));
    } catch (StatusRuntimeException e) {
      return Map.of();
    }
  }

  /** Checks that each endpoint serves a linearizable read and reports no active alarm. */
  @Command(description = "Check the health of each endpoint.")
  void health(@Mixin EndpointSelection selection) {
    Printer printer = context().printer();
    List<EndpointHealth> results = probeAll(selection.resolve(context()));
    printer.endpointHealth(results);
    for (EndpointHealth health : results) {
      if (!health.isHealthy() && printer instanceof SimplePrinter) {
        err()
            .println(
                health.endpoint() + " is unhealthy: failed to commit proposal: " + health.error());
      }
    }
    if (!results.stream().allMatch(EndpointHealth::isHealthy)) {
      throw CommandException.failure("unhealthy cluster");
    }
  }

  /** Probes in parallel, so that the timeouts of members that are down do not add up. */
  private List<EndpointHealth> probeAll(List<ClientEndpoint> endpoints) {
    Executor threads = task -> new Thread(task, "probe").start();
    var probes =
        endpoints.stream()
            .map(endpoint -> CompletableFuture.supplyAsync(() -> probe(endpoint), threads))
            .toList();
    try {
      return probes.stream().map(CompletableFuture::join).toList();
    } catch (CompletionException e) {
      throw e.getCause() instanceof CommandException cause ? cause : e;
    }
  }

  private EndpointHealth probe(ClientEndpoint endpoint) {
    long startNanos = System.nanoTime();
    try (ClusterConnection connection = context().connect(endpoint)) {
      connection
          .kv()
          .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("health")).build());
      Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      String error = formatAlarms(AlarmCommand.active(connection).getAlarmsList());
      return new EndpointHealth(endpoint.text(), elapsed, error);
    } catch (StatusRuntimeException e) {
      // Two errors count as healthy. PERMISSION_DENIED shows that the member serves requests.
      // UNIMPLEMENTED means that the read succeeded and the member does not support the Alarm RPC.
      boolean responded =
          e.getStatus().getCode() == Status.Code.PERMISSION_DENIED
              || e.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
      String error = responded ? "" : RpcErrorFormatter.message(e);
      return new EndpointHealth(
          endpoint.text(), Duration.ofNanos(System.nanoTime() - startNanos), error);
    }
  }

  private static String formatAlarms(List<AlarmMember> alarms) {
    return alarms.isEmpty()
        ? ""
        : alarms.stream()
            .map(alarm -> alarm.getAlarm().name())
            .collect(Collectors.joining(" ", "Active Alarm(s): ", " "));
  }

  @Command(
      name = "hashkv",
      description = "Print the hash of the keys at a revision on each endpoint.")
  void hashKv(
      @Mixin EndpointSelection selection,
      @Option(
              names = "--rev",
              paramLabel = "<revision>",
              description = "Maximum revision to hash; 0 means the latest (default: 0).")
          long revision) {
    Printer printer = context().printer();
    var request = HashKVRequest.newBuilder().setRevision(revision).build();
    List<EndpointHashKv> results = new ArrayList<>();
    String error = "";
    for (ClientEndpoint endpoint : selection.resolve(context())) {
      try (ClusterConnection connection = context().connect(endpoint)) {
        results.add(new EndpointHashKv(endpoint.text(), connection.maintenance().hashKV(request)));
      } catch (StatusRuntimeException e) {
        error = RpcErrorFormatter.message(e);
        err().printf("Failed to get the hash of endpoint %s (%s)%n", endpoint.text(), error);
      }
    }
    printer.endpointHashKv(results);
    if (!error.isEmpty()) {
      throw CommandException.failure(error);
    }
  }
}
