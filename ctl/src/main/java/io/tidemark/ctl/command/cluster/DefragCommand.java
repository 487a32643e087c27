package io.tidemark.ctl.command.cluster;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.DefragmentRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.command.EndpointSelection;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The {@code defrag} command. Waits on each endpoint until the disk space of compacted revisions
 * has been reclaimed.
 */
@Command(
    name = "defrag",
    description = "Reclaim the disk space of compacted revisions on each endpoint.")
public final class DefragCommand extends CliCommand implements Callable<Integer> {

  @Mixin EndpointSelection selection = new EndpointSelection();

  @Override
  public Integer call() {
    int exitCode = 0;
    for (ClientEndpoint endpoint : selection.resolve(context())) {
      long start = System.nanoTime();
      try (ClusterConnection connection = context().connect(endpoint)) {
        var unused = connection.maintenance().defragment(DefragmentRequest.getDefaultInstance());
        String elapsed = GoFormat.formatDuration(Duration.ofNanos(System.nanoTime() - start));
        out().printf("Finished defragmenting etcd member[%s]. took %s\n", endpoint.text(), elapsed);
      } catch (StatusRuntimeException e) {
        err()
            .printf(
                "Failed to defragment etcd member[%s]. took %s. (%s)%n",
                endpoint.text(),
                GoFormat.formatDuration(Duration.ofNanos(System.nanoTime() - start)),
                RpcErrorFormatter.message(e));
        exitCode = CommandException.ERROR;
      }
    }
    return exitCode;
  }
}
