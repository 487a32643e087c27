package io.tidemark.tools.bench.runner;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.ClientLoops;
import io.tidemark.tools.bench.client.RequestPipeline;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import io.tidemark.tools.bench.workload.BenchWorkload;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * Writes the history that a catch-up watcher replays. Its last put carries {@link
 * CatchUpWatch#END_MARKER}.
 *
 * <p>A million revisions take minutes to write and seconds to replay, so a marker key stores the
 * first revision for later runs. A run reuses the history only if few revisions were written after
 * it, because etcd also reads those revisions for every batch that it sends to a watcher.
 *
 * <p>Methods block. Confined to the benchmark thread.
 */
final class CatchUpHistory {
  /** The history is rewritten once the revisions written after it exceed 1/20 of its length. */
  private static final int STALENESS_DIVISOR = 20;

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);

  private final BenchChannelPool benchChannelPool;
  private final BenchKeySpace keys;
  private final BenchWorkload.WatchBehind workload;
  private final ByteString markerKey;

  CatchUpHistory(
      BenchChannelPool benchChannelPool, BenchKeySpace keys, BenchWorkload.WatchBehind workload) {
    this.benchChannelPool = benchChannelPool;
    this.keys = keys;
    this.workload = workload;
    this.markerKey =
        ByteString.copyFromUtf8(
            "%shistory/%s/%s/%sx%s"
                .formatted(
                    keys.prefix(),
                    workload.revisions(),
                    workload.matchingOneIn(),
                    keys.size(),
                    keys.valueBytes()));
  }

  /** Returns the keys that the watch matches. */
  BenchKeySpace matchingKeys() {
    return new BenchKeySpace(keys.prefix() + "hit/", keys.size(), keys.valueBytes(), 1);
  }

  /** Returns the keys that the watch does not match. */
  BenchKeySpace otherKeys() {
    return new BenchKeySpace(keys.prefix() + "miss/", keys.size(), keys.valueBytes(), 2);
  }

  /** Writes the history unless it can be reused, and returns its first revision. */
  long prepare() throws InterruptedException {
    try {
      RangeResponse marker = readMarker(0);
      OptionalLong reusable = reusableFirstRevision(marker);
      return reusable.isPresent()
          ? reusable.getAsLong()
          : write(marker.getHeader().getRevision() + 1);
    } catch (StatusRuntimeException e) {
      throw new BenchException(
          "failed to read the current revision: " + ClientLoops.formatStatus(e.getStatus()), e);
    }
  }

  private OptionalLong reusableFirstRevision(RangeResponse marker) {
    if (marker.getKvsCount() == 0
        || marker.getHeader().getRevision() - marker.getKvs(0).getModRevision()
            > workload.revisions() / STALENESS_DIVISOR) {
      return OptionalLong.empty();
    }
    long first = Long.parseLong(marker.getKvs(0).getValue().toStringUtf8());
    return isCompacted(first) ? OptionalLong.empty() : OptionalLong.of(first);
  }

  private boolean isCompacted(long revision) {
    try {
      readMarker(revision);
      return false;
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) {
        throw e;
      }
      return true;
    }
  }

  private RangeResponse readMarker(long revision) {
    return KVGrpc.newBlockingStub(benchChannelPool.channel(0, 0))
        .withDeadlineAfter(CALL_TIMEOUT)
        .range(RangeRequest.newBuilder().setKey(markerKey).setRevision(revision).build());
  }

  private long write(long first) throws InterruptedException {
    BenchKeySpace matchingKeys = matchingKeys();
    BenchKeySpace otherKeys = otherKeys();
    RequestPipeline pipeline = new RequestPipeline(benchChannelPool);
    SplittableRandom random = keys.random(-1);
    for (int i = 1; i < workload.revisions(); i++) {
      BenchKeySpace space = i % workload.matchingOneIn() == 0 ? matchingKeys : otherKeys;
      pipeline.send(BenchMethodDescriptors.PUT, space.timestampedPut(random, i));
    }
    pipeline.awaitAll();
    pipeline.send(
        BenchMethodDescriptors.PUT, matchingKeys.timestampedPut(random, CatchUpWatch.END_MARKER));
    pipeline.awaitAll();
    ByteString markerValue = ByteString.copyFromUtf8(Long.toString(first));
    pipeline.send(
        BenchMethodDescriptors.PUT,
        PutRequest.newBuilder().setKey(markerKey).setValue(markerValue).build());
    pipeline.awaitAll();
    return first;
  }
}
