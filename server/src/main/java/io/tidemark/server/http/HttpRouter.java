package io.tidemark.server.http;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Routes a request to the handler registered for its exact path or, failing that, for the longest
 * prefix that ends in a slash.
 */
public final class HttpRouter implements HttpHandler {
  private final Map<String, HttpHandler> byPath = new HashMap<>();

  /**
   * The length of the longest registered path. Bounds the prefix search for very long request
   * paths.
   */
  private int longestPathLength;

  /**
   * Registers a handler. A path that ends in a slash matches all paths below it. Must be called
   * before the server accepts connections.
   */
  public HttpRouter add(String path, HttpHandler handler) {
    byPath.put(path, handler);
    longestPathLength = Math.max(longestPathLength, path.length());
    return this;
  }

  /** Registers a handler for GET requests. Other methods get status 405. */
  public HttpRouter addGet(String path, HttpHandler handler) {
    return add(
        path,
        request ->
            request.method().equals("GET")
                ? handler.handle(request)
                : CompletableFuture.completedFuture(ServerHttpResponse.methodNotAllowed("GET")));
  }

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    String path = request.path();
    HttpHandler handler = byPath.get(path);
    for (int slash = path.lastIndexOf('/', longestPathLength - 1);
        handler == null && slash >= 0; ) {
      handler = byPath.get(path.substring(0, slash + 1));
      slash = path.lastIndexOf('/', slash - 1);
    }
    return handler == null
        ? CompletableFuture.completedFuture(ServerHttpResponse.notFound())
        : handler.handle(request);
  }
}
