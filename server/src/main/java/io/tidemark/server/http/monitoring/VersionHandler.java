package io.tidemark.server.http.monitoring;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.common.io.JsonText;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * Serves {@code /version}, with etcd's fields followed by Tidemark's version and feature levels.
 */
public final class VersionHandler implements HttpHandler {
  private final TidemarkVersion version;
  private final IntSupplier featureLevel;
  private final BooleanSupplier decided;

  /**
   * Whether a request has seen the cluster with a leader, so that losing the leader does not turn
   * the reported version back to "not_decided".
   */
  private volatile boolean wasDecided;

  /**
   * Creates the handler.
   *
   * @param decided whether the cluster has formed and therefore has a version
   */
  public VersionHandler(
      TidemarkVersion version, BooleanSupplier decided, IntSupplier featureLevel) {
    this.version = version;
    this.featureLevel = featureLevel;
    this.decided = decided;
  }

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    boolean known = wasDecided || decided.getAsBoolean();
    wasDecided = known;
    String body =
        JsonText.object(json -> {
          json.name("etcdserver").value(version.server());
          json.name("etcdcluster").value(known ? version.cluster() : "not_decided");
          json.name("storage").value(known ? version.cluster() : "unknown");
          json.name("tidemark").value(TidemarkVersion.TIDEMARK);
          json.name("featureLevel").value(featureLevel.getAsInt());
          json.name("minFeatureLevel").value(SupportedLevels.OF_PROCESS.min().number());
          json.name("maxFeatureLevel").value(SupportedLevels.OF_PROCESS.max().number());
        });
    return CompletableFuture.completedFuture(ServerHttpResponse.json(200, body));
  }
}
