package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code move-leader MEMBER} command, which transfers leadership. The current leader must be
 * among the endpoints.
 */
@Command(name = "move-leader", description = "Transfer leadership to another member.")
public final class MoveLeaderCommand implements Callable<Integer> {
  private final CliContext context;

  @Parameters(arity = "0..*", paramLabel = "MEMBER", hideParamSyntax = true)
  List<String> args = List.of();

  public MoveLeaderCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (args.size() != 1) {
      throw CommandException.badArguments("move-leader command needs 1 argument");
    }
    long target;
    try {
      target = Long.parseUnsignedLong(args.get(0), 16);
    } catch (NumberFormatException e) {
      throw CommandException.badArguments(
          "strconv.ParseUint: parsing " + GoFormat.quote(args.get(0)) + ": invalid syntax");
    }
    for (ClientEndpoint clientEndpoint : context.endpoints()) {
      try (ClusterConnection clusterConnection = context.connect(clientEndpoint)) {
        var stub =
            clusterConnection.withCommandTimeout(
                MaintenanceGrpc.newBlockingStub(clusterConnection.channel()));
        StatusResponse status = stub.status(StatusRequest.getDefaultInstance());
        long leader = status.getHeader().getMemberId();
        if (status.getLeader() == leader) {
          var unused = stub.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target).build());
          context
              .out()
              .print(
                  "Leadership transferred from "
                      + Long.toHexString(leader)
                      + " to "
                      + Long.toHexString(target)
                      + "\n");
          return 0;
        }
      }
    }
    throw CommandException.badArguments(
        "no leader endpoint given at "
            + context.endpoints().stream()
                .map(ClientEndpoint::text)
                .collect(Collectors.joining(" ", "[", "]")));
  }
}
