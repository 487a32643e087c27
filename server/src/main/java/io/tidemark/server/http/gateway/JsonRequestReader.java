package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import io.tidemark.server.http.WebSocket;
import io.tidemark.server.rpc.RawRequest;
import org.jspecify.annotations.Nullable;

/**
 * Reads request messages one at a time from an HTTP body or from the messages of a WebSocket. A
 * call without client streaming uses the first JSON value, or an empty request if there is none,
 * and ignores the remainder of the body. Not thread-safe.
 */
final class JsonRequestReader {
  private final GatewayRoute gatewayRoute;
  private final int maxBytes;
  private final @Nullable WebSocket socket;
  private JsonValueSplitter values;
  private boolean exhausted;

  JsonRequestReader(
      GatewayRoute gatewayRoute, ByteString body, @Nullable WebSocket socket, int maxBytes) {
    this.socket = socket;
    this.gatewayRoute = gatewayRoute;
    this.maxBytes = maxBytes;
    this.values = new JsonValueSplitter(body);
  }

  /** Returns whether no further request can arrive. */
  boolean isExhausted() {
    return exhausted;
  }

  /** Returns the next request, or null if none is currently available. */
  @Nullable RawRequest next() throws BadRequestException {
    if (exhausted) {
      return null;
    }
    ByteString json = values.next();
    while (json == null && socket != null) {
      ByteString message = socket.poll();
      values = new JsonValueSplitter(message == null ? ByteString.EMPTY : message);
      if (message == null) {
        return null;
      }
      json = values.next();
    }
    exhausted = json == null || !gatewayRoute.clientStreaming();
    if (exhausted) {
      values = new JsonValueSplitter(ByteString.EMPTY); // the message takes the place of the body
    }
    if (json != null) {
      Descriptor type = gatewayRoute.requestPrototype().getDescriptorForType();
      return RawRequest.of(JsonRequestTranscoder.transcode(json, type), maxBytes);
    }
    return gatewayRoute.clientStreaming() ? null : RawRequest.of(ByteString.EMPTY, maxBytes);
  }
}
