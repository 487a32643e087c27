package io.tidemark.ctl.bench.runner;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.client.BenchMethodDescriptors;
import io.tidemark.ctl.bench.client.ClientLoops;
import io.tidemark.ctl.bench.client.ResponseScanner;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Watches of a key each that nobody writes, spread over some streams.
 *
 * <p>Thread: opened by the thread that runs the load; answers arrive on event loops.
 */
final class IdleWatches extends ClientCall.Listener<byte[]> {
  private static final long CREATE_SECONDS = 300;

  /** More than these aren't asked for at once: requests wait in the client's memory. */
  private static final int UNCONFIRMED_MAX = 20_000;

  private final CountDownLatch created;
  private final Semaphore unconfirmed = new Semaphore(UNCONFIRMED_MAX);
  private final LatencyRecorder tally;
  private volatile boolean leaving;

  private IdleWatches(int watchers, LatencyRecorder tally) {
    this.created = new CountDownLatch(watchers);
    this.tally = tally;
  }

  /** Opens one watch for each key and waits until the server has confirmed all of them. */
  static IdleWatches open(
      BenchChannelPool connections, BenchKeySpace keys, int streams, LatencyRecorder tally)
      throws InterruptedException {
    IdleWatches watches = new IdleWatches(keys.size(), tally);
    for (int stream = 0; stream < streams; stream++) {
      ClientCall<MessageLite, byte[]> call =
          connections.channel(stream, 0).newCall(BenchMethodDescriptors.WATCH, CallOptions.DEFAULT);
      call.start(watches, new Metadata());
      call.request(Integer.MAX_VALUE);
      for (int i = stream; i < keys.size(); i += streams) {
        watches.admitOne();
        WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder().setKey(keys.key(i));
        call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
      }
    }
    if (!watches.created.await(CREATE_SECONDS, TimeUnit.SECONDS)) {
      throw watches.notConfirmed();
    }
    return watches;
  }

  /** From now on streams may end. */
  void leave() {
    leaving = true;
  }

  private void admitOne() throws InterruptedException {
    if (!unconfirmed.tryAcquire(CREATE_SECONDS, TimeUnit.SECONDS)) {
      throw notConfirmed();
    }
  }

  private BenchException notConfirmed() {
    return new BenchException(
        created.getCount() + " watches were not confirmed: " + tally.errors());
  }

  @Override
  public void onMessage(byte[] message) {
    try {
      ResponseScanner.WatchFlags note =
          ResponseScanner.watch(
              message, stamp -> tally.failed("an event of a key that nobody wrote"));
      if (note.canceled()) {
        tally.failed("watch canceled by the server");
      }
      if (note.created()) {
        created.countDown();
        unconfirmed.release();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    if (!leaving) {
      tally.failed("watch stream ended: " + ClientLoops.textOf(status));
    }
  }
}
