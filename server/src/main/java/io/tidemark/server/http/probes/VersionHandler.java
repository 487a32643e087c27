package io.tidemark.server.http.probes;

import io.tidemark.api.json.JsonText;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Serves {@code /version}, with the same response body as etcd. */
public final class VersionHandler implements HttpHandler {
  private final String serverVersion;
  private final String clusterVersion;
  private final BooleanSupplier decided;

  /** Once the cluster has had a leader, its version stays decided. */
  private volatile boolean wasDecided;

  /**
   * Creates the handler.
   *
   * @param decided whether the cluster has formed and therefore has a version
   */
  public VersionHandler(String serverVersion, String clusterVersion, BooleanSupplier decided) {
    this.serverVersion = serverVersion;
    this.clusterVersion = clusterVersion;
    this.decided = decided;
  }

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    boolean known = wasDecided || decided.getAsBoolean();
    wasDecided = known;
    String body =
        JsonText.object(
            json -> {
              json.name("etcdserver").value(serverVersion);
              json.name("etcdcluster").value(known ? clusterVersion : "not_decided");
              json.name("storage").value(known ? clusterVersion : "unknown");
            });
    return CompletableFuture.completedFuture(ServerHttpResponse.json(200, body));
  }
}
