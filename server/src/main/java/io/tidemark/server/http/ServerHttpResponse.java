package io.tidemark.server.http;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response.
 *
 * @param body all of the body; empty when there is a flow
 * @param streamingBody makes the body while it is sent; null when the body is whole
 */
public record ServerHttpResponse(
    int status,
    String contentType,
    ByteString body,
    Map<String, String> headers,
    @Nullable StreamingBody streamingBody) {
  private static final String JSON = "application/json";

  public ServerHttpResponse {
    headers = Map.copyOf(headers);
  }

  /** A whole response without headers of its own. */
  public static ServerHttpResponse of(int status, String contentType, ByteString body) {
    return new ServerHttpResponse(status, contentType, body, Map.of(), null);
  }

  public static ServerHttpResponse text(int status, String body) {
    return of(status, "text/plain; charset=utf-8", ByteString.copyFromUtf8(body));
  }

  public static ServerHttpResponse json(int status, String body) {
    return json(status, ByteString.copyFromUtf8(body));
  }

  public static ServerHttpResponse json(int status, ByteString body) {
    return of(status, JSON, body);
  }

  /** JSON values, one a line, as they come. */
  public static ServerHttpResponse jsonLines(StreamingBody streamingBody) {
    return new ServerHttpResponse(200, JSON, ByteString.EMPTY, Map.of(), streamingBody);
  }

  /** Accepts an upgrade request. The transport starts the body of a 101 with a WebSocket. */
  public static ServerHttpResponse webSocket(
      Map<String, String> headers, Consumer<WebSocket> onOpen) {
    return new ServerHttpResponse(
        101, JSON, ByteString.EMPTY, headers, sink -> onOpen.accept((WebSocket) sink));
  }

  /** The answer to a method that the page does not take. */
  public static ServerHttpResponse methodNotAllowed(String allowed) {
    return new ServerHttpResponse(
        405,
        "text/plain; charset=utf-8",
        ByteString.copyFromUtf8("Method Not Allowed\n"),
        Map.of("allow", allowed),
        null);
  }

  public static ServerHttpResponse notFound() {
    return text(404, "404 page not found\n");
  }
}
