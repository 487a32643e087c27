package io.tidemark.ctl.bench.runner;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.client.BenchMethodDescriptors;
import io.tidemark.ctl.bench.client.ClientLoops;
import io.tidemark.ctl.bench.client.RequestPipeline;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * The revisions that a watcher is to be behind, the last with {@link CatchUpWatch#END_MARKER}.
 *
 * <p>A million take minutes to write and seconds to replay, so a key tells the next run where they
 * begin. It takes them over while little has come behind them: etcd reads all of that, too, each
 * time it sends a watcher some. Blocks; thread: the one that runs the load.
 */
final class CatchUpHistory {
  /** What may have come since, as a part of the history. */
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

  /** The keys of the revisions that the watcher wants. */
  BenchKeySpace matchingKeys() {
    return new BenchKeySpace(keys.prefix() + "hit/", keys.size(), keys.valueBytes(), 1);
  }

  /** The keys of all other revisions. */
  BenchKeySpace otherKeys() {
    return new BenchKeySpace(keys.prefix() + "miss/", keys.size(), keys.valueBytes(), 2);
  }

  /** Where it begins. Writes it unless it is there. */
  long prepare() throws InterruptedException {
    try {
      RangeResponse marker = readMarker(0);
      OptionalLong reusable = reusableFirstRevision(marker);
      return reusable.isPresent()
          ? reusable.getAsLong()
          : write(marker.getHeader().getRevision() + 1);
    } catch (StatusRuntimeException e) {
      throw new BenchException(
          "asking for the revision: " + ClientLoops.formatStatus(e.getStatus()), e);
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
