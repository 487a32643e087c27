package io.tidemark.server.http;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Finds the page for a path: an exact one, else the longest prefix that ends in a slash. */
public final class HttpRouter implements HttpHandler {
  private final Map<String, HttpHandler> byPath = new HashMap<>();

  /** Length of the longest path here. Only so much of a path is looked at, however long it is. */
  private int longest;

  /**
   * Adds a page. A path that ends in a slash stands for everything below it. Before the port opens
   * only.
   */
  public HttpRouter add(String path, HttpHandler page) {
    byPath.put(path, page);
    longest = Math.max(longest, path.length());
    return this;
  }

  /** Adds a page that takes GET only. */
  public HttpRouter addGet(String path, HttpHandler page) {
    return add(
        path,
        question ->
            question.method().equals("GET")
                ? page.answer(question)
                : CompletableFuture.completedFuture(ServerHttpResponse.methodNotAllowed("GET")));
  }

  @Override
  public CompletionStage<ServerHttpResponse> answer(ServerHttpRequest question) {
    String path = question.path();
    HttpHandler page = byPath.get(path);
    for (int slash = path.lastIndexOf('/', longest - 1); page == null && slash >= 0; ) {
      page = byPath.get(path.substring(0, slash + 1));
      slash = path.lastIndexOf('/', slash - 1);
    }
    return page == null
        ? CompletableFuture.completedFuture(ServerHttpResponse.notFound())
        : page.answer(question);
  }
}
