package io.tidemark.ctl.bench.runner;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.ctl.bench.client.BenchMethodDescriptors;
import io.tidemark.ctl.bench.client.BenchOperation;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * One page after the other through all keys, as Kubernetes lists them: those behind the first page
 * at its revision. After a failure it begins anew.
 */
final class PagedListOperation implements BenchOperation {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final BenchKeySpace keys;
  private final BenchWorkload.PagedList load;
  private ByteString from;
  private long revision;
  private boolean asked;

  PagedListOperation(BenchKeySpace keys, BenchWorkload.PagedList load) {
    this.keys = keys;
    this.load = load;
    this.from = keys.prefixKey();
  }

  @Override
  public UnaryCall first() {
    if (asked) {
      begin();
    }
    asked = true;
    return new UnaryCall(
        BenchMethodDescriptors.RANGE_READ,
        RangeRequest.newBuilder()
            .setKey(from)
            .setRangeEnd(keys.prefixEnd())
            .setLimit(load.limit())
            .setRevision(revision)
            .setSerializable(load.serializable())
            .build());
  }

  @Override
  public @Nullable UnaryCall after(byte[] answer) {
    asked = false;
    RangeResponse page;
    try {
      page = RangeResponse.parseFrom(answer);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
    if (!page.getMore()) {
      begin();
      return null;
    }
    if (revision == 0) {
      revision = page.getHeader().getRevision();
    }
    from = page.getKvs(page.getKvsCount() - 1).getKey().concat(ZERO);
    return null;
  }

  private void begin() {
    from = keys.prefixKey();
    revision = 0;
  }
}
