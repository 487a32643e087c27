package io.tidemark.tools.bench.runner;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.BenchOperation;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Lists all keys with pagination, as Kubernetes does: later pages are read at the revision of the
 * first page. After a failure, the listing restarts from the first key.
 */
final class PagedListOperation implements BenchOperation {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final BenchKeySpace keys;
  private final BenchWorkload.PagedList workload;
  private ByteString nextKey;
  private long revision;
  private boolean awaitingResponse;

  PagedListOperation(BenchKeySpace keys, BenchWorkload.PagedList workload) {
    this.keys = keys;
    this.workload = workload;
    this.nextKey = keys.prefixKey();
  }

  @Override
  public UnaryCall firstCall() {
    if (awaitingResponse) {
      restart();
    }
    awaitingResponse = true;
    return new UnaryCall(
        BenchMethodDescriptors.RANGE_WITH_RESPONSE,
        RangeRequest.newBuilder()
            .setKey(nextKey)
            .setRangeEnd(keys.prefixEnd())
            .setLimit(workload.limit())
            .setRevision(revision)
            .setSerializable(workload.serializable())
            .build());
  }

  @Override
  public @Nullable UnaryCall nextCall(byte[] response) {
    awaitingResponse = false;
    RangeResponse page;
    try {
      page = RangeResponse.parseFrom(response);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
    if (!page.getMore()) {
      restart();
      return null;
    }
    if (revision == 0) {
      revision = page.getHeader().getRevision();
    }
    nextKey = page.getKvs(page.getKvsCount() - 1).getKey().concat(ZERO);
    return null;
  }

  private void restart() {
    nextKey = keys.prefixKey();
    revision = 0;
  }
}
