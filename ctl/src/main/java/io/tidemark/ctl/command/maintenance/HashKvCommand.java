package io.tidemark.ctl.command.maintenance;

import io.tidemark.api.etcdserverpb.HashKVRequest;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.GoJsonEncoder;
import io.tidemark.ctl.output.TextTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code endpoint hashkv} command. */
@Command(
    name = "hashkv",
    description = "Print the hash of the keys at a revision on each endpoint.")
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
    List<List<String>> rows = new ArrayList<>();
    StringJoiner json = new StringJoiner(",", "[", "]\n");
    for (ClientEndpoint clientEndpoint : EndpointCommand.resolveEndpoints(context, cluster)) {
      try (ClusterConnection clusterConnection = context.connect(clientEndpoint)) {
        HashKVResponse response =
            clusterConnection
                .withCommandTimeout(MaintenanceGrpc.newBlockingStub(clusterConnection.channel()))
                .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
        String endpoint = clientEndpoint.text();
        List<String> row =
            List.of(
                endpoint,
                Integer.toUnsignedString(response.getHash()),
                Long.toString(response.getHashRevision()));
        rows.add(row);
        json.add(
            "{\"Endpoint\":"
                + GoFormat.quote(endpoint)
                + ",\"HashKV\":"
                + GoJsonEncoder.encode(response)
                + "}");
        if (context.isSimpleFormat()) {
          context.out().print(String.join(", ", row) + "\n");
        }
      }
    }
    String format = context.options().writeOut;
    switch (format.toLowerCase(Locale.ROOT)) {
      case "simple" -> {}
      case "json" -> context.out().print(json);
      case "table" ->
          context.out().print(TextTable.render(List.of("endpoint", "hash", "hash revision"), rows));
      default ->
          throw new CommandException(
              CommandException.BAD_FEATURE, format + " not supported as output format");
    }
    return 0;
  }
}
