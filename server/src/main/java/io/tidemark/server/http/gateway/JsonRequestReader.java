package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import io.tidemark.server.rpc.RawRequest;
import org.jspecify.annotations.Nullable;

/**
 * The requests of a body, one at a time. A call with one request takes the first value, and an
 * empty request when there is none; the rest of its body is not looked at. Not thread-safe.
 */
final class JsonRequestReader {
  private final GatewayRoute route;
  private final int bytesMax;
  private final JsonValueSplitter values;
  private boolean over;

  JsonRequestReader(GatewayRoute route, ByteString body, int bytesMax) {
    this.route = route;
    this.bytesMax = bytesMax;
    this.values = new JsonValueSplitter(body);
  }

  /** The next one; null when all were taken. */
  @Nullable RawRequest next() throws BadRequestException {
    if (over) {
      return null;
    }
    String json = values.next();
    over = json == null || !route.manyRequests();
    if (json != null) {
      return RawRequest.of(JsonMessageCodec.read(json, route.request()).toByteString(), bytesMax);
    }
    return route.manyRequests() ? null : RawRequest.of(ByteString.EMPTY, bytesMax);
  }
}
