package io.tidemark.server.http.console;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Serves the static files of the web console. They contain no data and therefore need no
 * authentication; the console loads its data through authenticated API calls.
 */
public final class ConsoleAssetHandler implements HttpHandler {
  /** The console's own files. */
  static final List<String> FILES =
      List.of(
          "index.html",
          "style.css",
          "views.css",
          "icon.svg",
          "address.js",
          "alarms.js",
          "api.js",
          "app.js",
          "bytes.js",
          "changes.js",
          "clients.js",
          "clipboard.js",
          "cluster.js",
          "diff.js",
          "failures.js",
          "feed.js",
          "format.js",
          "header.js",
          "help.js",
          "hex.js",
          "history.js",
          "json.js",
          "keys.js",
          "kubernetes.js",
          "leases.js",
          "login.js",
          "members.js",
          "plot.js",
          "poller.js",
          "prometheus.js",
          "queries.js",
          "rates.js",
          "secrets.js",
          "status.js",
          "timeline.js",
          "tree.js",
          "ui.js",
          "usage.js",
          "value.js",
          "watch.js",
          "watchers.js");

  /** The rendering library, which the build unpacks from its WebJar into this package. */
  static final String PREACT = "preact.mjs";

  /**
   * Allows only same-origin resources and requests, and forbids inline scripts and framing. Trusted
   * Types are required and no policy is allowed, so strings can never be injected as markup.
   */
  static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types 'none'";

  private static final String PATH_PREFIX = "/console/";
  private static final Map<String, String> MEDIA_TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "mjs", "text/javascript; charset=utf-8",
          "svg", "image/svg+xml");

  private final Map<String, ServerHttpResponse> byPath = new HashMap<>();

  /** Loads all files into memory. */
  public ConsoleAssetHandler() {
    for (String name : FILES) {
      byPath.put(PATH_PREFIX + name, assetResponse(name));
    }
    byPath.put(PATH_PREFIX + PREACT, assetResponse(PREACT));
    byPath.put(PATH_PREFIX, assetResponse("index.html"));
  }

  public void register(HttpRouter router) {
    ServerHttpResponse redirect =
        ServerHttpResponse.text(308, "").withHeaders(Map.of("location", PATH_PREFIX));
    router.addGet("/console", request -> completedFuture(redirect)).addGet(PATH_PREFIX, this);
  }

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    ServerHttpResponse asset = byPath.get(request.path());
    if (asset == null) {
      return completedFuture(ServerHttpResponse.notFound());
    }
    String etag = asset.headers().get("etag");
    return etag != null && etag.equals(request.headers().get("if-none-match"))
        ? completedFuture(
            ServerHttpResponse.of(304, asset.contentType(), ByteString.EMPTY)
                .withHeaders(asset.headers()))
        : completedFuture(asset);
  }

  private static ServerHttpResponse assetResponse(String name) {
    ByteString content = readResource(name);
    String type = MEDIA_TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    if (type == null) {
      throw new IllegalArgumentException("no media type for " + name);
    }
    Map<String, String> headers =
        Map.of(
            "content-security-policy", CONTENT_SECURITY_POLICY,
            "x-content-type-options", "nosniff",
            "referrer-policy", "no-referrer",
            "cross-origin-resource-policy", "same-origin",
            "cache-control", "no-cache",
            "etag", etag(content));
    return ServerHttpResponse.of(200, type, content).withHeaders(headers);
  }

  private static ByteString readResource(String name) {
    try (InputStream in = ConsoleAssetHandler.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException("missing classpath resource " + name);
      }
      return ByteString.readFrom(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String etag(ByteString content) {
    return '"'
        + Hashing.sha256().hashBytes(content.toByteArray()).toString().substring(0, 24)
        + '"';
  }
}
