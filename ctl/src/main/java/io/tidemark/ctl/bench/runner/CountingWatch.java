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
import io.tidemark.ctl.bench.report.LatencyRecorder;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A watch that is over, for the load, when it has shown what it was opened for.
 *
 * <p>Thread: opened and awaited by the thread that runs the load; answers arrive on an event loop.
 */
abstract class CountingWatch extends ClientCall.Listener<byte[]> {
  private static final long CREATE_SECONDS = 30;

  private final int wanted;
  private final LatencyRecorder tally;
  private final CountDownLatch created = new CountDownLatch(1);
  private final CountDownLatch begun = new CountDownLatch(1);
  private int seen;
  private long lastNanos;
  private Runnable complete = () -> {};
  private volatile boolean leaving;

  /**
   * A watch that isn't open.
   *
   * @param wanted how many sights make it complete
   * @param tally counts what goes wrong
   */
  CountingWatch(int wanted, LatencyRecorder tally) {
    this.wanted = wanted;
    this.tally = tally;
  }

  /** Looks at an answer. Event loop. */
  abstract void answer(byte[] message) throws IOException;

  /** Opens the watch and reads all that comes; returns its call. */
  final ClientCall<?, ?> open(BenchChannelPool connections, WatchCreateRequest request)
      throws InterruptedException {
    ClientCall<?, ?> call = openUnread(connections, 0, request);
    call.request(Integer.MAX_VALUE);
    return call;
  }

  /** Ends its call, which is no failure. */
  final void leave(ClientCall<?, ?> call) {
    leaving = true;
    call.cancel("the load is done with this watch", null);
  }

  /**
   * Opens the watch and reads nothing but its confirmation.
   *
   * @return the call, from which more can be requested
   */
  final ClientCall<?, ?> openUnread(
      BenchChannelPool connections, int caller, WatchCreateRequest request)
      throws InterruptedException {
    ClientCall<MessageLite, byte[]> call =
        connections.channel(caller, 0).newCall(BenchMethodDescriptors.WATCH, CallOptions.DEFAULT);
    call.start(this, new Metadata());
    call.request(1);
    call.sendMessage(WatchRequest.newBuilder().setCreateRequest(request).build());
    if (!created.await(CREATE_SECONDS, TimeUnit.SECONDS)) {
      throw new BenchException("the watch was not confirmed: " + tally.errors());
    }
    return call;
  }

  /** A request for the events of all keys of a key space. */
  static WatchCreateRequest.Builder all(BenchKeySpace keys) {
    return WatchCreateRequest.newBuilder().setKey(keys.prefixKey()).setRangeEnd(keys.prefixEnd());
  }

  final boolean hasBegun() {
    return begun.getCount() == 0;
  }

  /** Waits for the first sight; false if there is none in time. */
  final boolean awaitFirst(long nanos) throws InterruptedException {
    return begun.await(nanos, TimeUnit.NANOSECONDS);
  }

  /** Runs an action when all have been seen: at once, or on the event loop. */
  final synchronized void whenComplete(Runnable action) {
    complete = action;
    if (seen >= wanted) {
      action.run();
    }
  }

  final synchronized int seen() {
    return seen;
  }

  /** When the newest one arrived. */
  final synchronized long lastNanos() {
    return lastNanos;
  }

  /** What an answer says of the watch itself. */
  final void state(boolean isCreated, boolean isCanceled) {
    if (isCreated) {
      created.countDown();
    }
    if (isCanceled) {
      tally.failed("watch canceled by the server");
    }
  }

  /** Some of what was wanted has come. */
  final synchronized void saw(int count) {
    if (count == 0) {
      return;
    }
    seen += count;
    lastNanos = System.nanoTime();
    begun.countDown();
    if (seen >= wanted) {
      complete.run();
    }
  }

  @Override
  public final void onMessage(byte[] message) {
    try {
      answer(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public final void onClose(Status status, Metadata trailers) {
    if (!leaving) {
      tally.failed("watch stream ended: " + ClientLoops.textOf(status));
    }
  }
}
