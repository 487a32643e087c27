package io.tidemark.ctl.command.maintenance;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.DefragmentRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code defrag} command. Waits on each endpoint until the disk space of compacted revisions
 * has been reclaimed.
 */
@Command(
    name = "defrag",
    description = "Reclaim the disk space of compacted revisions on each endpoint.")
public final class DefragCommand implements Callable<Integer> {
  private final CliContext context;

  @Option(names = "--cluster", description = "Use all endpoints from the cluster member list.")
  boolean cluster;

  public DefragCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    int exitCode = 0;
    for (ClientEndpoint clientEndpoint : EndpointCommand.resolveEndpoints(context, cluster)) {
      try (ClusterConnection clusterConnection = context.connect(clientEndpoint)) {
        long start = System.nanoTime();
        var unused =
            clusterConnection
                .withCommandTimeout(MaintenanceGrpc.newBlockingStub(clusterConnection.channel()))
                .defragment(DefragmentRequest.getDefaultInstance());
        String elapsed = GoFormat.formatDuration(Duration.ofNanos(System.nanoTime() - start));
        context
            .out()
            .print(
                "Finished defragmenting etcd member["
                    + clientEndpoint.text()
                    + "]. took "
                    + elapsed
                    + "\n");
      } catch (StatusRuntimeException e) {
        context
            .err()
            .println(
                "Failed to defragment etcd member["
                    + clientEndpoint.text()
                    + "] ("
                    + RpcErrorFormatter.message(e)
                    + ")");
        exitCode = CommandException.ERROR;
      }
    }
    return exitCode;
  }
}
