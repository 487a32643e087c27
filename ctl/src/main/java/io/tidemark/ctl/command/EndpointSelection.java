package io.tidemark.ctl.command;

import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.ctl.client.ClientEndpoint;
import java.util.List;
import picocli.CommandLine.Option;

/** The {@code --cluster} option of the commands that contact each endpoint, as a picocli mixin. */
public final class EndpointSelection {
  @Option(names = "--cluster", description = "Use all endpoints from the cluster member list.")
  private boolean cluster;

  /** Returns the configured endpoints or, with the option, the client URLs of all members. */
  public List<ClientEndpoint> resolve(CliContext context) {
    if (!cluster) {
      return context.endpoints();
    }
    var request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return context
        .call(connection -> connection.cluster().memberList(request))
        .getMembersList()
        .stream()
        .flatMap(member -> member.getClientURLsList().stream())
        .map(ClientEndpoint::parse)
        .toList();
  }
}
