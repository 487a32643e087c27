package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import io.tidemark.server.rpc.RawRequest;
import org.jspecify.annotations.Nullable;

/**
 * The requests of a body, one at a time. A call with one request takes the first value, and an
 * empty request when there is none; the rest of its body is not looked at. Not thread-safe.
 */
final class JsonRequestReader {
  private final GatewayRoute gatewayRoute;
  private final int maxBytes;
  private final JsonValueSplitter values;
  private boolean exhausted;

  JsonRequestReader(GatewayRoute gatewayRoute, ByteString body, int maxBytes) {
    this.gatewayRoute = gatewayRoute;
    this.maxBytes = maxBytes;
    this.values = new JsonValueSplitter(body);
  }

  /** The next one; null when all were taken. */
  @Nullable RawRequest next() throws BadRequestException {
    if (exhausted) {
      return null;
    }
    String json = values.next();
    exhausted = json == null || !gatewayRoute.clientStreaming();
    if (json != null) {
      return RawRequest.of(
          JsonMessageCodec.decode(json, gatewayRoute.requestPrototype()).toByteString(), maxBytes);
    }
    return gatewayRoute.clientStreaming() ? null : RawRequest.of(ByteString.EMPTY, maxBytes);
  }
}
