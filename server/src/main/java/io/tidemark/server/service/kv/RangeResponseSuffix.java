package io.tidemark.server.service.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;

/**
 * Encodes {@code more} and {@code count}, the fields that follow {@code kvs} in a RangeResponse.
 */
final class RangeResponseSuffix {
  private RangeResponseSuffix() {}

  static ByteString encode(boolean more, long count) {
    return RangeResponse.newBuilder().setMore(more).setCount(count).build().toByteString();
  }
}
