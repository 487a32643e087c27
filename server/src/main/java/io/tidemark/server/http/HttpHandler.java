package io.tidemark.server.http;

import java.util.concurrent.CompletionStage;

/** Handles HTTP requests. Called on an event loop, so implementations must not block. */
@FunctionalInterface
public interface HttpHandler {
  /**
   * Returns the response. The stage may complete on any thread; an exceptional completion is sent
   * as an internal server error.
   */
  CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request);
}
