package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code move-leader MEMBER} command, which transfers leadership. The current leader must be
 * among the endpoints.
 */
@Command(name = "move-leader", description = "Transfer leadership to another member.")
public final class MoveLeaderCommand extends CliCommand implements Runnable {

  @Parameters(arity = "0..*", paramLabel = "MEMBER", hideParamSyntax = true)
  List<String> args = List.of();

  @Override
  public void run() {
    String arg = onlyArgument(args, "move-leader command needs 1 argument");
    long target = GoFormat.parseInteger(arg, 16, false, CommandException::badArguments);
    for (ClientEndpoint endpoint : context().endpoints()) {
      try (ClusterConnection connection = context().connect(endpoint)) {
        var stub = connection.maintenance();
        StatusResponse status = stub.status(StatusRequest.getDefaultInstance());
        long leader = status.getHeader().getMemberId();
        if (status.getLeader() == leader) {
          var response =
              stub.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target).build());
          context()
              .printMessage(
                  response, "Leadership transferred from %x to %x\n".formatted(leader, target));
          return;
        }
      }
    }
    throw CommandException.badArguments(
        "no leader endpoint given at " + ClientEndpoint.format(context().endpoints()));
  }
}
