package io.tidemark.tools.bench.runner;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.ClientLoops;
import io.tidemark.tools.bench.client.ResponseScanner;
import io.tidemark.tools.bench.report.LatencyRecorder;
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
 * Sends keep-alives for a set of leases over several streams, either at a fixed rate or as fast as
 * responses arrive. Each lease is assigned to one stream. A closed stream is counted as an error
 * and reopened on the next endpoint; its requests in flight are lost, and those leases are renewed
 * in the next cycle.
 *
 * <p>{@link #start} and {@link #stop} are called by the benchmark thread; everything else runs on
 * the event loops.
 */
final class KeepAliveGenerator {
  static final String LEASE_GONE_ERROR = "lease not found";

  private static final long TICK_MICROS = 1_000;

  /** The number of requests in flight per stream when there is no rate limit. */
  private static final int MAX_IN_FLIGHT = 64;

  private final BenchChannelPool benchChannelPool;
  private final BenchLeaseSet leases;
  private final Duration interval;
  private final LatencyRecorder recorder;
  private final List<Stream> streams = new ArrayList<>();
  private volatile boolean stopped;
  private @Nullable ScheduledFuture<?> tickFuture;

  /**
   * The number of keep-alives scheduled so far. Accessed only by the periodic {@link #tick} task.
   */
  private long dueCount;

  /**
   * Creates the generator without opening its streams.
   *
   * @param interval the time between two keep-alives of a lease; zero for no rate limit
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

  /** A keep-alive stream that is reopened whenever its RPC fails. */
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

    /** Sends keep-alives for the stream's next {@code count} leases. */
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
        call.cancel("benchmark finished", null);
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
