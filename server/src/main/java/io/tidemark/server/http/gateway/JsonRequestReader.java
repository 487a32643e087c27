package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import io.tidemark.server.http.WebSocket;
import io.tidemark.server.rpc.RawRequest;
import org.jspecify.annotations.Nullable;

/**
 * The requests of a body, one at a time. A call with one request takes the first value, and an
 * empty request when there is none; the rest of its body is not looked at. Over a WebSocket, the
 * messages take the place of the body. Not thread-safe.
 */
final class JsonRequestReader {
  private final GatewayRoute gatewayRoute;
  private final int maxBytes;
  private final @Nullable WebSocket socket;
  private JsonValueSplitter values;
  private boolean exhausted;

  JsonRequestReader(GatewayRoute gatewayRoute, ByteString body, int maxBytes) {
    this(gatewayRoute, body, null, maxBytes);
  }

  JsonRequestReader(
      GatewayRoute gatewayRoute, ByteString body, @Nullable WebSocket socket, int maxBytes) {
    this.socket = socket;
    this.gatewayRoute = gatewayRoute;
    this.maxBytes = maxBytes;
    this.values = new JsonValueSplitter(body);
  }

  /** Whether no further request can arrive. */
  boolean isExhausted() {
    return exhausted;
  }

  /** Returns the next request, or null if there is none now. */
  @Nullable RawRequest next() throws BadRequestException {
    if (exhausted) {
      return null;
    }
    String json = values.next();
    while (json == null && socket != null) {
      ByteString message = socket.poll();
      values = new JsonValueSplitter(message == null ? ByteString.EMPTY : message);
      if (message == null) {
        return null;
      }
      json = values.next();
    }
    exhausted = json == null || !gatewayRoute.clientStreaming();
    if (json != null) {
      return RawRequest.of(
          JsonMessageCodec.decode(json, gatewayRoute.requestPrototype()).toByteString(), maxBytes);
    }
    return gatewayRoute.clientStreaming() ? null : RawRequest.of(ByteString.EMPTY, maxBytes);
  }
}
