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
 * The revisions that a watcher is to be behind, the last with {@link CatchUpWatch#MARK}.
 *
 * <p>A million take minutes to write and seconds to replay, so a key tells the next run where they
 * begin. It takes them over while little has come behind them: etcd reads all of that, too, each
 * time it sends a watcher some. Blocks; thread: the one that runs the load.
 */
final class CatchUpHistory {
  /** What may have come since, as a part of the history. */
  private static final int LATER_PART = 20;

  private static final Duration CALL_DEADLINE = Duration.ofSeconds(20);

  private final BenchChannelPool connections;
  private final BenchKeySpace keys;
  private final BenchWorkload.WatchBehind load;
  private final ByteString note;

  CatchUpHistory(BenchChannelPool connections, BenchKeySpace keys, BenchWorkload.WatchBehind load) {
    this.connections = connections;
    this.keys = keys;
    this.load = load;
    this.note =
        ByteString.copyFromUtf8(
            "%shistory/%s/%s/%sx%s"
                .formatted(
                    keys.prefix(),
                    load.revisions(),
                    load.matchingOneIn(),
                    keys.size(),
                    keys.valueBytes()));
  }

  /** The keys of the revisions that the watcher wants. */
  BenchKeySpace watched() {
    return new BenchKeySpace(keys.prefix() + "hit/", keys.size(), keys.valueBytes(), 1);
  }

  /** The keys of all other revisions. */
  BenchKeySpace others() {
    return new BenchKeySpace(keys.prefix() + "miss/", keys.size(), keys.valueBytes(), 2);
  }

  /** Where it begins. Writes it unless it is there. */
  long firstRevision() throws InterruptedException {
    try {
      RangeResponse now = readNote(0);
      OptionalLong noted = noted(now);
      return noted.isPresent() ? noted.getAsLong() : write(now.getHeader().getRevision() + 1);
    } catch (StatusRuntimeException e) {
      throw new BenchException("asking for the revision: " + ClientLoops.textOf(e.getStatus()), e);
    }
  }

  private OptionalLong noted(RangeResponse now) {
    if (now.getKvsCount() == 0
        || now.getHeader().getRevision() - now.getKvs(0).getModRevision()
            > load.revisions() / LATER_PART) {
      return OptionalLong.empty();
    }
    long first = Long.parseLong(now.getKvs(0).getValue().toStringUtf8());
    return isCompacted(first) ? OptionalLong.empty() : OptionalLong.of(first);
  }

  private boolean isCompacted(long revision) {
    try {
      readNote(revision);
      return false;
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) {
        throw e;
      }
      return true;
    }
  }

  private RangeResponse readNote(long revision) {
    return KVGrpc.newBlockingStub(connections.channel(0, 0))
        .withDeadlineAfter(CALL_DEADLINE)
        .range(RangeRequest.newBuilder().setKey(note).setRevision(revision).build());
  }

  private long write(long first) throws InterruptedException {
    BenchKeySpace watched = watched();
    BenchKeySpace others = others();
    RequestPipeline burst = new RequestPipeline(connections);
    SplittableRandom random = keys.random(-1);
    for (int i = 1; i < load.revisions(); i++) {
      BenchKeySpace space = i % load.matchingOneIn() == 0 ? watched : others;
      burst.call(BenchMethodDescriptors.PUT, space.stampedPut(random, i));
    }
    burst.await();
    burst.call(BenchMethodDescriptors.PUT, watched.stampedPut(random, CatchUpWatch.MARK));
    burst.await();
    ByteString begin = ByteString.copyFromUtf8(Long.toString(first));
    burst.call(
        BenchMethodDescriptors.PUT, PutRequest.newBuilder().setKey(note).setValue(begin).build());
    burst.await();
    return first;
  }
}
