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
  private final CliContext session;

  @Option(names = "--cluster", description = "All endpoints of the member list.")
  boolean cluster;

  public DefragCommand(CliContext session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    int exitCode = 0;
    for (ClientEndpoint endpoint : EndpointCommand.endpoints(session, cluster)) {
      try (ClusterConnection connection = session.connect(endpoint)) {
        long start = System.nanoTime();
        var unused =
            connection
                .limited(MaintenanceGrpc.newBlockingStub(connection.channel()))
                .defragment(DefragmentRequest.getDefaultInstance());
        String took = GoFormat.duration(Duration.ofNanos(System.nanoTime() - start));
        session
            .out()
            .print(
                "Finished defragmenting etcd member["
                    + endpoint.given()
                    + "]. took "
                    + took
                    + "\n");
      } catch (StatusRuntimeException e) {
        session
            .err()
            .println(
                "Failed to defragment etcd member["
                    + endpoint.given()
                    + "] ("
                    + RpcErrorFormatter.message(e)
                    + ")");
        exitCode = CommandException.ERROR;
      }
    }
    return exitCode;
  }
}
