package io.tidemark.ctl.command.cluster;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code move-leader MEMBER} command, which transfers leadership. Only the leader accepts the
 * request. If it is not among the endpoints, the command tries the client URLs that it advertises.
 */
@Command(
    name = "move-leader",
    description = "Transfer leadership to another member. Any endpoint will do.")
public final class MoveLeaderCommand extends CliCommand implements Runnable {

  @Parameters(
      arity = "0..*",
      paramLabel = "MEMBER",
      hideParamSyntax = true,
      description = MemberArgument.DESCRIPTION)
  List<String> args = List.of();

  @Override
  public void run() {
    String arg = onlyArgument(args, "move-leader command needs 1 argument");
    var unused = context().printer(); // rejects an unknown format
    List<ClientEndpoint> endpoints = new ArrayList<>(context().endpoints());
    List<String> reasons = new ArrayList<>();
    StatusRuntimeException failure = null;
    long clusterId = 0;
    for (int i = 0; i < endpoints.size(); i++) {
      ClientEndpoint endpoint = endpoints.get(i);
      boolean isLeader = false;
      try (ClusterConnection connection = context().connect(endpoint)) {
        StatusResponse status = connection.maintenance().status(StatusRequest.getDefaultInstance());
        clusterId = clusterId == 0 ? status.getHeader().getClusterId() : clusterId;
        // An advertised URL, such as localhost:2379, can mean another server on this host.
        if (status.getHeader().getClusterId() != clusterId) {
          reasons.add(endpoint.text() + " belongs to another cluster");
        } else if (status.getLeader() == status.getHeader().getMemberId()) {
          isLeader = true;
          transfer(connection, status.getLeader(), MemberArgument.resolve(arg, connection));
          return;
        } else {
          addAdvertised(connection, status.getLeader(), endpoints);
          reasons.add(
              endpoint.text()
                  + (status.getLeader() == 0 ? " has no leader" : " is not the leader"));
        }
      } catch (StatusRuntimeException e) {
        if (isLeader) {
          throw e;
        }
        failure = e;
        reasons.add(endpoint.text() + " failed (" + RpcErrorFormatter.message(e) + ")");
      }
    }
    if (clusterId == 0 && failure != null) {
      throw failure;
    }
    throw CommandException.failure(
        "cannot reach the leader: "
            + String.join(", ", reasons)
            + "; add the leader to --endpoints, or retry once one has been elected");
  }

  private static void addAdvertised(
      ClusterConnection connection, long leader, List<ClientEndpoint> endpoints) {
    connection
        .cluster()
        .memberList(MemberListRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .filter(member -> member.getID() == leader)
        .flatMap(member -> member.getClientURLsList().stream())
        .map(ClientEndpoint::parse)
        .filter(endpoint -> !endpoints.contains(endpoint))
        .forEach(endpoints::add);
  }

  private void transfer(ClusterConnection connection, long leader, long target) {
    var request = MoveLeaderRequest.newBuilder().setTargetID(target).build();
    context()
        .printMessage(
            connection.maintenance().moveLeader(request),
            "Leadership transferred from %x to %x\n".formatted(leader, target));
  }
}
