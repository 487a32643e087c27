package io.tidemark.server.http.probes;

import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** {@code /version}. */
public final class VersionHandler implements HttpHandler {
  private final String serverVersion;
  private final String clusterVersion;
  private final BooleanSupplier decided;

  /** A cluster that had a leader once has a version for good. */
  private volatile boolean wasDecided;

  /**
   * A page that names these versions.
   *
   * @param decided whether the cluster exists, so that it has a version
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
    return CompletableFuture.completedFuture(
        ServerHttpResponse.json(
            200,
            "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
                .formatted(
                    serverVersion,
                    known ? clusterVersion : "not_decided",
                    known ? clusterVersion : "unknown")));
  }
}
