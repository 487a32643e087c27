package io.tidemark.server.http.probes;

import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** {@code /version}. */
public final class VersionHandler implements HttpHandler {
  private final String server;
  private final String cluster;
  private final BooleanSupplier decided;

  /** A cluster that had a leader once has a version for good. */
  private volatile boolean wasDecided;

  /**
   * A page that names these versions.
   *
   * @param decided whether the cluster exists, so that it has a version
   */
  public VersionHandler(String server, String cluster, BooleanSupplier decided) {
    this.server = server;
    this.cluster = cluster;
    this.decided = decided;
  }

  @Override
  public CompletionStage<ServerHttpResponse> answer(ServerHttpRequest question) {
    boolean known = wasDecided || decided.getAsBoolean();
    wasDecided = known;
    return CompletableFuture.completedFuture(
        ServerHttpResponse.json(
            200,
            "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
                .formatted(server, known ? cluster : "not_decided", known ? cluster : "unknown")));
  }
}
