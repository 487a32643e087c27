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
import io.tidemark.tools.bench.workload.BenchKeySpace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Single-key watches on keys that are never written, spread over several streams.
 *
 * <p>The benchmark thread opens the watches; responses are handled on the event loops.
 */
final class IdleWatches extends ClientCall.Listener<byte[]> {
  private static final long CREATE_TIMEOUT_SECONDS = 300;

  /** Limits the create requests in flight, because they are buffered in client memory. */
  private static final int MAX_PENDING_CREATES = 20_000;

  private final CountDownLatch created;
  private final Semaphore createPermits = new Semaphore(MAX_PENDING_CREATES);
  private final LatencyRecorder recorder;
  private volatile boolean closing;

  private IdleWatches(int watchers, LatencyRecorder recorder) {
    this.created = new CountDownLatch(watchers);
    this.recorder = recorder;
  }

  /** Opens one watch per key and waits for all created responses. */
  static IdleWatches open(
      BenchChannelPool benchChannelPool, BenchKeySpace keys, int streams, LatencyRecorder recorder)
      throws InterruptedException {
    IdleWatches watches = new IdleWatches(keys.size(), recorder);
    for (int stream = 0; stream < streams; stream++) {
      ClientCall<MessageLite, byte[]> call =
          benchChannelPool
              .channel(stream, 0)
              .newCall(BenchMethodDescriptors.WATCH, CallOptions.DEFAULT);
      call.start(watches, new Metadata());
      call.request(Integer.MAX_VALUE);
      for (int i = stream; i < keys.size(); i += streams) {
        watches.acquireCreatePermit();
        WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder().setKey(keys.key(i));
        call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
      }
    }
    if (!watches.created.await(CREATE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw watches.createTimeoutException();
    }
    return watches;
  }

  /** Stops recording closed streams as errors. */
  void expectClose() {
    closing = true;
  }

  private void acquireCreatePermit() throws InterruptedException {
    if (!createPermits.tryAcquire(CREATE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw createTimeoutException();
    }
  }

  private BenchException createTimeoutException() {
    return new BenchException(
        created.getCount() + " watches were not created in time: " + recorder.errors());
  }

  @Override
  public void onMessage(byte[] message) {
    try {
      ResponseScanner.WatchFlags flags =
          ResponseScanner.scanWatchResponse(
              message, timestamp -> recorder.recordError("unexpected event on an idle watch"));
      if (flags.canceled()) {
        recorder.recordError("watch canceled by the server");
      }
      if (flags.created()) {
        created.countDown();
        createPermits.release();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    if (!closing) {
      recorder.recordError("watch stream ended: " + ClientLoops.formatStatus(status));
    }
  }
}
