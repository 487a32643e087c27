package io.tidemark.ctl.bench.runner;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchMethodDescriptors;
import io.tidemark.ctl.bench.client.ClientLoops;
import io.tidemark.ctl.bench.client.ResponseScanner;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the leases of a set alive over some streams, each lease on a stream of its own choice: at
 * an even pace, or as fast as the answers allow. A stream that ends is counted as an error and
 * opened again on the next endpoint; its unanswered requests are lost, and sent again in their
 * turn.
 *
 * <p>Thread: {@link #start} and {@link #stop} from the thread that runs the load; the rest happens
 * on the event loops.
 */
final class KeepAliveGenerator {
  static final String LEASE_GONE_ERROR = "lease is gone";

  private static final long TICK_MICROS = 1_000;

  /** Unanswered requests of a stream when there is no pace. */
  private static final int MAX_IN_FLIGHT = 64;

  private final BenchChannelPool benchChannelPool;
  private final BenchLeaseSet leases;
  private final Duration interval;
  private final LatencyRecorder recorder;
  private final List<Stream> streams = new ArrayList<>();
  private volatile boolean stopped;
  private @Nullable ScheduledFuture<?> tickFuture;

  /** Ticks only: renewals that were due so far. */
  private long dueCount;

  /**
   * Streams that aren't open.
   *
   * @param interval between two renewals of a lease; zero for no pace
   */
  KeepAliveGenerator(
      BenchChannelPool benchChannelPool,
      BenchLeaseSet leases,
      int count,
      Duration interval,
      LatencyRecorder recorder) {
    this.benchChannelPool = benchChannelPool;
    this.leases = leases;
    this.interval = interval;
    this.recorder = recorder;
    for (int i = 0; i < count; i++) {
      streams.add(new Stream(i, count));
    }
  }

  void start() {
    streams.forEach(Stream::open);
    if (interval.isZero()) {
      streams.forEach(stream -> stream.sendKeepAlives(MAX_IN_FLIGHT));
      return;
    }
    long startNanos = System.nanoTime();
    tickFuture =
        benchChannelPool
            .scheduler()
            .scheduleAtFixedRate(() -> tick(startNanos), 0, TICK_MICROS, TimeUnit.MICROSECONDS);
  }

  private void tick(long startNanos) {
    double elapsedIntervals = (double) (System.nanoTime() - startNanos) / interval.toNanos();
    long targetCount = (long) (elapsedIntervals * leases.size());
    for (; dueCount < targetCount; dueCount++) {
      streams.get((int) (dueCount % streams.size())).sendKeepAlives(1);
    }
  }

  void stop() {
    stopped = true;
    if (tickFuture != null) {
      tickFuture.cancel(false);
    }
    streams.forEach(Stream::cancel);
  }

  /** One call after another. */
  private final class Stream {
    private final int index;
    private final int stride;
    private final Deque<Long> sendTimesNanos = new ArrayDeque<>();
    private @Nullable ClientCall<MessageLite, byte[]> call;
    private int callIndex;
    private int nextLease;

    Stream(int index, int stride) {
      this.index = index;
      this.stride = stride;
      this.nextLease = index;
    }

    synchronized void open() {
      ClientCall<MessageLite, byte[]> opened =
          benchChannelPool
              .channel(index, callIndex++)
              .newCall(BenchMethodDescriptors.KEEP_ALIVE, CallOptions.DEFAULT);
      sendTimesNanos.clear();
      call = opened;
      opened.start(new ResponseListener(), new Metadata());
      opened.request(Integer.MAX_VALUE);
    }

    /** Sends renewals for the stream's next leases. */
    synchronized void sendKeepAlives(int count) {
      ClientCall<MessageLite, byte[]> current = call;
      for (int i = 0; i < count && current != null; i++) {
        sendTimesNanos.add(System.nanoTime());
        current.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(leases.id(nextLease)).build());
        nextLease = nextLease + stride < leases.size() ? nextLease + stride : index;
      }
    }

    synchronized void cancel() {
      if (call != null) {
        call.cancel("enough", null);
        call = null;
      }
    }

    private synchronized void onResponse(long ttl) {
      Long startNanos = sendTimesNanos.poll();
      if (startNanos != null && ttl > 0) {
        recorder.recordSuccess(System.nanoTime() - startNanos);
      } else {
        recorder.recordError(LEASE_GONE_ERROR);
      }
      if (interval.isZero() && !stopped) {
        sendKeepAlives(1);
      }
    }

    private synchronized void onStreamClosed(Status status) {
      call = null;
      if (stopped) {
        return;
      }
      recorder.recordError("stream ended: " + ClientLoops.formatStatus(status));
      benchChannelPool.schedule(this::reopen, ClientLoops.ERROR_BACKOFF_NANOS);
    }

    private synchronized void reopen() {
      if (!stopped) {
        open();
        sendKeepAlives(interval.isZero() ? MAX_IN_FLIGHT : 0);
      }
    }

    private final class ResponseListener extends ClientCall.Listener<byte[]> {
      @Override
      public void onMessage(byte[] message) {
        try {
          onResponse(ResponseScanner.keepAliveTtl(message));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        onStreamClosed(status);
      }
    }
  }
}
