package io.tidemark.tools.hooks;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Serves gofail's HTTP API. {@code GET /} lists all failpoints; {@code GET}, {@code PUT} and {@code
 * DELETE} on {@code /NAME} show, enable and disable one; {@code GET /NAME/count} returns its hit
 * count; {@code PUT /failpoints} enables several.
 *
 * <p>For tests only: any client that can reach the port can kill the process. Runs on its own
 * thread.
 */
final class FailpointServer implements AutoCloseable {
  private static final int BODY_BYTES_MAX = 64 << 10;
  private static final String NOT_FOUND_MESSAGE = "failpoint: failpoint does not exist";
  private static final String DISABLED_MESSAGE = "failpoint: failpoint is disabled";

  private final HttpServer server;
  private final FailpointRegistry registry;

  private FailpointServer(HttpServer server, FailpointRegistry registry) {
    this.server = server;
    this.registry = registry;
  }

  /**
   * Starts a server.
   *
   * @param address {@code HOST:PORT}
   * @throws IOException if the address is malformed or cannot be bound
   */
  static FailpointServer listen(String address, FailpointRegistry registry) throws IOException {
    int colon = address.lastIndexOf(':');
    InetSocketAddress socketAddress;
    try {
      socketAddress =
          new InetSocketAddress(
              address.substring(0, Math.max(0, colon)),
              Integer.parseInt(address.substring(colon + 1)));
    } catch (IllegalArgumentException invalid) {
      throw new IOException("invalid address, expected HOST:PORT: " + address, invalid);
    }
    HttpServer server = HttpServer.create(socketAddress, 0);
    FailpointServer failpoints = new FailpointServer(server, registry);
    server.createContext("/", failpoints::handle);
    server.start();
    return failpoints;
  }

  /** Returns the bound port. */
  int port() {
    return server.getAddress().getPort();
  }

  private record Response(int code, String text) {}

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String key = exchange.getRequestURI().getPath().substring(1);
      Response response =
          switch (exchange.getRequestMethod()) {
            case "GET" -> get(key);
            case "PUT" ->
                put(
                    key,
                    new String(
                        exchange.getRequestBody().readNBytes(BODY_BYTES_MAX),
                        StandardCharsets.UTF_8));
            case "DELETE" -> delete(key);
            default -> new Response(405, "Method not allowed\n");
          };
      byte[] body = response.text().getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(response.code(), body.length == 0 ? -1 : body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private Response get(String key) {
    if (key.isEmpty()) {
      return new Response(
          200,
          registry.list().entrySet().stream()
              .map(point -> point.getKey() + "=" + point.getValue() + "\n")
              .collect(Collectors.joining()));
    }
    boolean count = key.endsWith("/count");
    String name = count ? key.substring(0, key.length() - "/count".length()) : key;
    Optional<GofailPoint> point = registry.find(name);
    if (point.isEmpty()) {
      return new Response(404, "failed to GET: " + NOT_FOUND_MESSAGE + "\n");
    }
    if (count) {
      return new Response(200, Long.toString(point.get().hits()));
    }
    String terms = point.get().terms();
    return terms.isEmpty()
        ? new Response(404, "failed to GET: " + DISABLED_MESSAGE + "\n")
        : new Response(200, terms + "\n");
  }

  private Response put(String key, String body) {
    Map<String, String> assignments;
    try {
      assignments = key.equals("failpoints") ? FailpointRegistry.parse(body) : Map.of(key, body);
    } catch (IllegalArgumentException malformed) {
      return new Response(400, malformed.getMessage() + "\n");
    }
    for (Map.Entry<String, String> assignment : assignments.entrySet()) {
      Optional<GofailPoint> point = registry.find(assignment.getKey());
      if (point.isEmpty()) {
        return new Response(400, "fail to set failpoint: " + NOT_FOUND_MESSAGE + "\n");
      }
      try {
        point.get().set(assignment.getValue());
      } catch (IllegalArgumentException invalid) {
        return new Response(400, "fail to set failpoint: " + invalid.getMessage() + "\n");
      }
    }
    return new Response(204, "");
  }

  private Response delete(String key) {
    Optional<GofailPoint> point = registry.find(key);
    if (point.isEmpty() || point.get().terms().isEmpty()) {
      String reason = point.isEmpty() ? NOT_FOUND_MESSAGE : DISABLED_MESSAGE;
      return new Response(400, "failed to delete failpoint " + reason + "\n");
    }
    point.get().clear();
    return new Response(204, "");
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
