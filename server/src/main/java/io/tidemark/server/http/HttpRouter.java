package io.tidemark.server.http;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Finds the page for a path: an exact one, else the longest prefix that ends in a slash. */
public final class HttpRouter implements HttpHandler {
  private final Map<String, HttpHandler> byPath = new HashMap<>();

  /** Length of the longest path here. Only so much of a path is looked at, however long it is. */
  private int longestPathLength;

  /**
   * Adds a page. A path that ends in a slash stands for everything below it. Before the port opens
   * only.
   */
  public HttpRouter add(String path, HttpHandler handler) {
    byPath.put(path, handler);
    longestPathLength = Math.max(longestPathLength, path.length());
    return this;
  }

  /** Adds a page that takes GET only. */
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
