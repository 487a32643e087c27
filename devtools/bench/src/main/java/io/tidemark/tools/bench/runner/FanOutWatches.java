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
import io.tidemark.tools.bench.client.ResponseScanner;
import io.tidemark.tools.bench.report.LatencyRecorder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Watch streams that each watch a whole key space and record the latency of every event from the
 * timestamp in its value.
 *
 * <p>The benchmark thread opens and awaits the streams; responses are handled on the event loops.
 */
final class FanOutWatches {
  private static final int UNLIMITED_RESPONSES = Integer.MAX_VALUE;
  private static final long CREATE_TIMEOUT_SECONDS = 30;

  private final LatencyRecorder recorder;
  private final CountDownLatch created;
  private final CountDownLatch complete = new CountDownLatch(1);
  private final AtomicLong delivered = new AtomicLong();
  private volatile long expected = Long.MAX_VALUE;

  FanOutWatches(LatencyRecorder recorder, int streams) {
    this.recorder = recorder;
    this.created = new CountDownLatch(streams);
  }

  /** Returns a request that watches all keys of a key space. */
  static WatchCreateRequest.Builder prefixRequest(BenchKeySpace keys) {
    return WatchCreateRequest.newBuilder().setKey(keys.prefixKey()).setRangeEnd(keys.prefixEnd());
  }

  /** Opens the streams and waits for the created response of each. */
  void open(BenchChannelPool benchChannelPool, WatchCreateRequest.Builder create, int streams)
      throws InterruptedException {
    WatchRequest request = WatchRequest.newBuilder().setCreateRequest(create).build();
    for (int i = 0; i < streams; i++) {
      ClientCall<MessageLite, byte[]> call =
          benchChannelPool.channel(i, 0).newCall(BenchMethodDescriptors.WATCH, CallOptions.DEFAULT);
      call.start(new StreamListener(), new Metadata());
      call.request(UNLIMITED_RESPONSES);
      call.sendMessage(request);
    }
    if (!created.await(CREATE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new BenchException(
          created.getCount()
              + " of "
              + streams
              + " watches were not created in time: "
              + recorder.errors());
    }
  }

  /**
   * Waits until a total of {@code events} events have arrived since the streams were opened.
   *
   * @return the number of events still missing at the timeout
   */
  long awaitDelivered(long events, long timeoutNanos) throws InterruptedException {
    expected = events;
    if (delivered.get() >= events || complete.await(timeoutNanos, TimeUnit.NANOSECONDS)) {
      return 0;
    }
    return Math.max(0, events - delivered.get());
  }

  private final class StreamListener extends ClientCall.Listener<byte[]> {
    @Override
    public void onMessage(byte[] message) {
      long now = System.nanoTime();
      try {
        ResponseScanner.WatchFlags flags =
            ResponseScanner.scanWatchResponse(
                message,
                timestamp -> {
                  recorder.recordSuccess(now - timestamp);
                  delivered.incrementAndGet();
                });
        if (flags.created()) {
          created.countDown();
        }
        if (flags.canceled()) {
          recorder.recordError("watch canceled by the server");
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      if (delivered.get() >= expected) {
        complete.countDown();
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      recorder.recordError("watch stream ended: " + ClientLoops.formatStatus(status));
    }
  }
}
