package io.tidemark.ctl.command.top;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.EndpointHttpClient;
import io.tidemark.ctl.command.CliContext;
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
  private final ClientEndpoint endpoint;
  private final EndpointHttpClient httpClient;
  private @Nullable ClusterConnection connection;

  TopSampler(CliContext context, ClientEndpoint endpoint, EndpointHttpClient httpClient) {
    this.context = context;
    this.endpoint = endpoint;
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
          endpoint.text(), null, RpcErrorFormatter.message(e), Map.of(), System.nanoTime());
    }

    String metricsText = httpClient.get(endpoint, "/metrics");
    return new TopSample(
        endpoint.text(),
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

    try {
      return TopClient.of(
          Objects.requireNonNull(connection)
              .console()
              .members(MembersRequest.getDefaultInstance()));
    } catch (StatusRuntimeException unavailable) {
      return List.of();
    }
  }

  private StatusResponse fetchStatus() {
    ClusterConnection current = connection == null ? context.connect(endpoint) : connection;
    connection = current;
    return current.callWithTokenRefresh(
        () -> current.maintenance().status(StatusRequest.getDefaultInstance()));
  }

  @Override
  public void close() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }
}
