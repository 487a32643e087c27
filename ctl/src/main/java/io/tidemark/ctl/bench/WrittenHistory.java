package io.tidemark.ctl.bench;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * The revisions that a watcher is to be behind, the last with {@link HistoryWatch#MARK}.
 *
 * <p>A million take minutes to write and seconds to replay, so a key tells the next run where they
 * begin. It takes them over while little has come behind them: etcd reads all of that, too, each
 * time it sends a watcher some. Blocks; thread: the one that runs the load.
 */
final class WrittenHistory {
  /** What may have come since, as a part of the history. */
  private static final int LATER_PART = 20;

  private static final Duration CALL_DEADLINE = Duration.ofSeconds(20);

  private final Connections connections;
  private final KeySpace keys;
  private final Load.WatchBehind load;
  private final ByteString note;

  WrittenHistory(Connections connections, KeySpace keys, Load.WatchBehind load) {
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
  KeySpace watched() {
    return new KeySpace(keys.prefix() + "hit/", keys.size(), keys.valueBytes(), 1);
  }

  /** The keys of all other revisions. */
  KeySpace others() {
    return new KeySpace(keys.prefix() + "miss/", keys.size(), keys.valueBytes(), 2);
  }

  /** Where it begins. Writes it unless it is there. */
  long firstRevision() throws InterruptedException {
    try {
      RangeResponse now = readNote(0);
      OptionalLong noted = noted(now);
      return noted.isPresent() ? noted.getAsLong() : write(now.getHeader().getRevision() + 1);
    } catch (StatusRuntimeException e) {
      throw new LoadFailure("asking for the revision: " + CallerLoops.textOf(e.getStatus()), e);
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
    KeySpace watched = watched();
    KeySpace others = others();
    Burst burst = new Burst(connections);
    SplittableRandom random = keys.random(-1);
    for (int i = 1; i < load.revisions(); i++) {
      KeySpace space = i % load.matchingOneIn() == 0 ? watched : others;
      burst.call(RawMethods.PUT, space.stampedPut(random, i));
    }
    burst.await();
    burst.call(RawMethods.PUT, watched.stampedPut(random, HistoryWatch.MARK));
    burst.await();
    ByteString begin = ByteString.copyFromUtf8(Long.toString(first));
    burst.call(RawMethods.PUT, PutRequest.newBuilder().setKey(note).setValue(begin).build());
    burst.await();
    return first;
  }
}
