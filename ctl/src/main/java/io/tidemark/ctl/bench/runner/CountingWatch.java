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
  private static final long CREATE_TIMEOUT_SECONDS = 30;

  private final int expectedCount;
  private final LatencyRecorder recorder;
  private final CountDownLatch created = new CountDownLatch(1);
  private final CountDownLatch firstMatch = new CountDownLatch(1);
  private int matchCount;
  private long lastMatchNanos;
  private Runnable onComplete = () -> {};
  private volatile boolean closing;

  /**
   * A watch that isn't open.
   *
   * @param expectedCount how many sights make it complete
   * @param recorder counts what goes wrong
   */
  CountingWatch(int expectedCount, LatencyRecorder recorder) {
    this.expectedCount = expectedCount;
    this.recorder = recorder;
  }

  /** Looks at an answer. Event loop. */
  abstract void onResponse(byte[] message) throws IOException;

  /** Opens the watch and reads all that comes; returns its call. */
  final ClientCall<?, ?> open(BenchChannelPool benchChannelPool, WatchCreateRequest request)
      throws InterruptedException {
    ClientCall<?, ?> call = openPaused(benchChannelPool, 0, request);
    call.request(Integer.MAX_VALUE);
    return call;
  }

  /** Ends its call, which is no failure. */
  final void cancel(ClientCall<?, ?> call) {
    closing = true;
    call.cancel("the load is done with this watch", null);
  }

  /**
   * Opens the watch and reads nothing but its confirmation.
   *
   * @return the call, from which more can be requested
   */
  final ClientCall<?, ?> openPaused(
      BenchChannelPool benchChannelPool, int client, WatchCreateRequest request)
      throws InterruptedException {
    ClientCall<MessageLite, byte[]> call =
        benchChannelPool
            .channel(client, 0)
            .newCall(BenchMethodDescriptors.WATCH, CallOptions.DEFAULT);
    call.start(this, new Metadata());
    call.request(1);
    call.sendMessage(WatchRequest.newBuilder().setCreateRequest(request).build());
    if (!created.await(CREATE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new BenchException("the watch was not confirmed: " + recorder.errors());
    }
    return call;
  }

  /** A request for the events of all keys of a key space. */
  static WatchCreateRequest.Builder prefixRequest(BenchKeySpace keys) {
    return WatchCreateRequest.newBuilder().setKey(keys.prefixKey()).setRangeEnd(keys.prefixEnd());
  }

  final boolean hasMatch() {
    return firstMatch.getCount() == 0;
  }

  /** Waits for the first sight; false if there is none in time. */
  final boolean awaitFirstMatch(long timeoutNanos) throws InterruptedException {
    return firstMatch.await(timeoutNanos, TimeUnit.NANOSECONDS);
  }

  /** Runs an action when all have been seen: at once, or on the event loop. */
  final synchronized void whenComplete(Runnable action) {
    onComplete = action;
    if (matchCount >= expectedCount) {
      action.run();
    }
  }

  final synchronized int matchCount() {
    return matchCount;
  }

  /** When the newest one arrived. */
  final synchronized long lastMatchNanos() {
    return lastMatchNanos;
  }

  /** What an answer says of the watch itself. */
  final void recordFlags(boolean isCreated, boolean isCanceled) {
    if (isCreated) {
      created.countDown();
    }
    if (isCanceled) {
      recorder.recordError("watch canceled by the server");
    }
  }

  /** Some of what was wanted has come. */
  final synchronized void recordMatches(int count) {
    if (count == 0) {
      return;
    }
    matchCount += count;
    lastMatchNanos = System.nanoTime();
    firstMatch.countDown();
    if (matchCount >= expectedCount) {
      onComplete.run();
    }
  }

  @Override
  public final void onMessage(byte[] message) {
    try {
      onResponse(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public final void onClose(Status status, Metadata trailers) {
    if (!closing) {
      recorder.recordError("watch stream ended: " + ClientLoops.formatStatus(status));
    }
  }
}
