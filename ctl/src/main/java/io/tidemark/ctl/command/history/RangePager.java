package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.KVGrpc.KVBlockingStub;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.mvcc.model.KeyRange;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range at one revision in ascending key order, and holds one page of it at a time. Blocks.
 */
final class RangePager {
  private static final int FIRST_PAGE_KEYS = 64;
  private static final int MAX_PAGE_KEYS = 4096;

  /** A larger response is rejected unread, and requested again with fewer keys. */
  private static final int MAX_PAGE_BYTES = 8 << 20;

  private final ClusterConnection connection;
  private final RangeRequest.Builder request;
  private final Deque<KeyValue> page = new ArrayDeque<>();
  private boolean more = true;

  RangePager(ClusterConnection connection, KeyRange range, long revision) {
    this.connection = connection;
    this.request =
        RangeRequest.newBuilder()
            .setKey(range.key())
            .setRangeEnd(range.rangeEnd())
            .setRevision(revision)
            .setLimit(FIRST_PAGE_KEYS);
  }

  /** Returns the next key-value, or null after the last. */
  @Nullable KeyValue next() {
    while (page.isEmpty() && more) {
      try {
        accept(connection.callWithTokenRefresh(this::read));
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.RESOURCE_EXHAUSTED || request.getLimit() == 1) {
          throw e;
        }
        request.setLimit(Math.max(1, request.getLimit() / 4));
      }
    }
    return page.poll();
  }

  private RangeResponse read() {
    KVBlockingStub kv = connection.kv();
    return (request.getLimit() == 1 ? kv : kv.withMaxInboundMessageSize(MAX_PAGE_BYTES))
        .range(request.build());
  }

  private void accept(RangeResponse response) {
    page.addAll(response.getKvsList());
    more = response.getMore();
    if (more) {
      request.setKey(page.getLast().getKey().concat(ByteString.copyFrom(new byte[1])));
    }
    if (response.getSerializedSize() < MAX_PAGE_BYTES / 4) {
      request.setLimit(Math.min(MAX_PAGE_KEYS, 2 * request.getLimit()));
    }
  }
}
