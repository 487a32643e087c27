package io.tidemark.tools.bench.runner;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.ClientLoops;
import io.tidemark.tools.bench.report.LatencyRecorder;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A watch that is complete once it has received an expected number of matching events. Subclasses
 * define which events match.
 *
 * <p>The benchmark thread opens and awaits the watch; responses are handled on an event loop.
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
   * Creates the watch without opening it.
   *
   * @param expectedCount the number of matching events that completes the watch
   * @param recorder receives the errors of the watch
   */
  CountingWatch(int expectedCount, LatencyRecorder recorder) {
    this.expectedCount = expectedCount;
    this.recorder = recorder;
  }

  /** Handles a serialized watch response. Called on the event loop. */
  abstract void onResponse(byte[] message) throws IOException;

  /** Opens the watch, requests all its responses without backpressure, and returns its call. */
  final ClientCall<?, ?> open(BenchChannelPool benchChannelPool, WatchCreateRequest request)
      throws InterruptedException {
    ClientCall<?, ?> call = openPaused(benchChannelPool, 0, request);
    call.request(Integer.MAX_VALUE);
    return call;
  }

  /** Cancels the call without recording an error. */
  final void cancel(ClientCall<?, ?> call) {
    closing = true;
    call.cancel("watch closed by the benchmark", null);
  }

  /**
   * Opens the watch and reads only the created response.
   *
   * @return the call, on which more responses can be requested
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
      throw new BenchException("timed out creating the watch: " + recorder.errors());
    }
    return call;
  }

  /** Returns a request that watches all keys of a key space. */
  static WatchCreateRequest.Builder prefixRequest(BenchKeySpace keys) {
    return WatchCreateRequest.newBuilder().setKey(keys.prefixKey()).setRangeEnd(keys.prefixEnd());
  }

  final boolean hasMatch() {
    return firstMatch.getCount() == 0;
  }

  /** Waits for the first matching event; returns false on timeout. */
  final boolean awaitFirstMatch(long timeoutNanos) throws InterruptedException {
    return firstMatch.await(timeoutNanos, TimeUnit.NANOSECONDS);
  }

  /**
   * Runs {@code action} when the watch is complete: immediately if it already is, otherwise on the
   * event loop.
   */
  final synchronized void whenComplete(Runnable action) {
    onComplete = action;
    if (matchCount >= expectedCount) {
      action.run();
    }
  }

  final synchronized int matchCount() {
    return matchCount;
  }

  /** Returns the {@link System#nanoTime} at which the latest matching event arrived. */
  final synchronized long lastMatchNanos() {
    return lastMatchNanos;
  }

  /**
   * Unblocks the thread that opens the watch on a created response, and records an error on a
   * canceled one.
   */
  final void recordFlags(boolean isCreated, boolean isCanceled) {
    if (isCreated) {
      created.countDown();
    }
    if (isCanceled) {
      recorder.recordError("watch canceled by the server");
    }
  }

  /** Records that {@code count} matching events have arrived. */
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
