package io.tidemark.server.service.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;

/** The fields of a RangeResponse behind its pairs. */
final class RangeResponseSuffix {
  private RangeResponseSuffix() {}

  static ByteString encode(boolean more, long count) {
    return RangeResponse.newBuilder().setMore(more).setCount(count).build().toByteString();
  }
}
