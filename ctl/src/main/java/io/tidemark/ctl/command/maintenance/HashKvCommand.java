package io.tidemark.ctl.command.maintenance;

import io.tidemark.api.etcdserverpb.HashKVRequest;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code endpoint hashkv} command. */
@Command(name = "hashkv", description = "Print the KV history hash of each endpoint.")
public final class HashKvCommand implements Callable<Integer> {
  private final CliContext context;

  @Option(names = "--cluster", description = "Use all endpoints from the cluster member list.")
  boolean cluster;

  @Option(
      names = "--rev",
      description = "Maximum revision to hash; 0 means the latest (default: 0).")
  long revision;

  public HashKvCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    for (ClientEndpoint clientEndpoint : EndpointCommand.resolveEndpoints(context, cluster)) {
      try (ClusterConnection clusterConnection = context.connect(clientEndpoint)) {
        HashKVResponse response =
            clusterConnection
                .withCommandTimeout(MaintenanceGrpc.newBlockingStub(clusterConnection.channel()))
                .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
        context.printMessage(
            response,
            () ->
                context
                    .out()
                    .print(
                        clientEndpoint.text()
                            + ", "
                            + Integer.toUnsignedString(response.getHash())
                            + ", "
                            + response.getHashRevision()
                            + "\n"));
      }
    }
    return 0;
  }
}
