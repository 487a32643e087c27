package io.tidemark.ctl.command.top;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.EndpointHttpClient;
import io.tidemark.ctl.command.CliContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Samples one member for {@code top}. The connection is reused between samples and reopened after a
 * failure. Not thread-safe.
 */
final class TopSampler implements AutoCloseable {
  private final CliContext context;
  private final ClientEndpoint clientEndpoint;
  private final EndpointHttpClient httpClient;
  private @Nullable ClusterConnection clusterConnection;

  TopSampler(CliContext context, ClientEndpoint clientEndpoint, EndpointHttpClient httpClient) {
    this.context = context;
    this.clientEndpoint = clientEndpoint;
    this.httpClient = httpClient;
  }

  /**
   * Takes a sample. An RPC failure is recorded in the sample.
   *
   * @throws io.tidemark.ctl.cli.CommandException if an option is invalid
   */
  TopSample sample() {
    StatusResponse status;
    try {
      status = fetchStatus();
    } catch (StatusRuntimeException e) {
      close();
      return new TopSample(
          clientEndpoint.text(), null, RpcErrorFormatter.message(e), Map.of(), System.nanoTime());
    }
    Duration timeout =
        GoFormat.parseDuration("--command-timeout", context.options().commandTimeout);
    String metricsText = httpClient.get(clientEndpoint, "/metrics", timeout);
    return new TopSample(
        clientEndpoint.text(),
        status,
        "",
        metricsText == null ? Map.of() : TopSample.parseMetrics(metricsText),
        System.nanoTime());
  }

  /**
   * Returns the most active clients of all members. The last sample must have succeeded. The list
   * is empty if the RPC fails, as it does with etcd, or if the user is not root.
   */
  List<TopClient> clients() {
    ClusterConnection current = Objects.requireNonNull(clusterConnection);
    try {
      return TopClient.of(
          current
              .withCommandTimeout(ConsoleGrpc.newBlockingStub(current.channel()))
              .members(MembersRequest.getDefaultInstance()));
    } catch (StatusRuntimeException unavailable) {
      return List.of();
    }
  }

  private StatusResponse fetchStatus() {
    ClusterConnection current =
        clusterConnection == null ? context.connect(clientEndpoint) : clusterConnection;
    clusterConnection = current;
    return current.callWithTokenRefresh(
        () ->
            current
                .withCommandTimeout(MaintenanceGrpc.newBlockingStub(current.channel()))
                .status(StatusRequest.getDefaultInstance()));
  }

  @Override
  public void close() {
    if (clusterConnection != null) {
      clusterConnection.close();
      clusterConnection = null;
    }
  }
}
