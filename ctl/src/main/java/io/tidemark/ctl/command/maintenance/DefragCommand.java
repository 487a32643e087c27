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

/** {@code defrag}: waits on each endpoint until what compaction has left behind is gone. */
@Command(name = "defrag", description = "Wait until each endpoint has freed compacted space.")
public final class DefragCommand implements Callable<Integer> {
  private final CliContext context;

  @Option(names = "--cluster", description = "All endpoints of the member list.")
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
