package io.tidemark.server.http;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response.
 *
 * @param body the complete body; empty for a streaming response
 * @param streamingBody produces the body incrementally; null unless the response is streaming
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

  /** Returns a non-streaming response without extra headers. */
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

  /** Returns a 200 response that streams one JSON document, or one on each line. */
  public static ServerHttpResponse streamingJson(StreamingBody streamingBody) {
    return new ServerHttpResponse(200, JSON, ByteString.EMPTY, Map.of(), streamingBody);
  }

  /**
   * Returns a 101 response that accepts a WebSocket upgrade. The transport passes the upgraded
   * connection to {@code onOpen}.
   */
  public static ServerHttpResponse webSocket(
      Map<String, String> headers, Consumer<WebSocket> onOpen) {
    return new ServerHttpResponse(
        101, JSON, ByteString.EMPTY, headers, sink -> onOpen.accept((WebSocket) sink));
  }

  /** Returns this response with the given extra headers instead of its own. */
  public ServerHttpResponse withHeaders(Map<String, String> newHeaders) {
    return new ServerHttpResponse(status, contentType, body, newHeaders, streamingBody);
  }

  /** Returns a 405 response with the given {@code Allow} header. */
  public static ServerHttpResponse methodNotAllowed(String allowed) {
    return text(405, "Method Not Allowed\n").withHeaders(Map.of("allow", allowed));
  }

  public static ServerHttpResponse notFound() {
    return text(404, "404 page not found\n");
  }
}
