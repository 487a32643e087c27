package io.tidemark.tools.bench.runner;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.BenchOperation;
import io.tidemark.tools.bench.client.ClientLoops;
import io.tidemark.tools.bench.report.LatencyRecorder;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A pool of writers that put timestamped values at a fixed total rate. If all writers are busy, a
 * put is sent late and its latency is measured from its scheduled time, as in {@link ClientLoops}.
 * A periodic timer sends the puts, so up to one timer period of that delay is not counted. Each
 * value carries the time from which its latency is measured.
 *
 * <p>{@link #start} and {@link #stop} are called by the benchmark thread; the writers run on the
 * event loops.
 */
final class RateLimitedPuts {
  private static final long TICK_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final BenchChannelPool benchChannelPool;
  private final BenchKeySpace keys;
  private final int rate;
  private final LatencyRecorder recorder;
  private final Queue<Writer> idleWriters;
  private final int writerCount;
  private final AtomicLong acknowledged = new AtomicLong();
  private final CountDownLatch drained = new CountDownLatch(1);

  /** Puts scheduled after this time are not sent. Null until {@link #stop} is called. */
  private volatile @Nullable Long endNanos;

  /** Whether the last put has been sent. Responses may still be outstanding. */
  private volatile boolean stopped;

  private @Nullable ScheduledFuture<?> tickFuture;

  /** The number of puts sent so far. Accessed only by the periodic {@link #tick} task. */
  private long sentCount;

  RateLimitedPuts(
      BenchChannelPool benchChannelPool,
      BenchKeySpace keys,
      int writerCount,
      int rate,
      LatencyRecorder recorder) {
    this.benchChannelPool = benchChannelPool;
    this.keys = keys;
    this.writerCount = writerCount;
    this.rate = rate;
    this.recorder = recorder;
    this.idleWriters = new ArrayBlockingQueue<>(writerCount);
    for (int i = 0; i < writerCount; i++) {
      idleWriters.add(new Writer(i));
    }
  }

  void start() {
    if (rate == 0) {
      for (Writer writer = idleWriters.poll(); writer != null; writer = idleWriters.poll()) {
        writer.put();
      }
      return;
    }
    long startNanos = System.nanoTime();
    tickFuture =
        benchChannelPool
            .scheduler()
            .scheduleAtFixedRate(() -> tick(startNanos), 0, TICK_NANOS, TimeUnit.NANOSECONDS);
  }

  private void tick(long startNanos) {
    long now = System.nanoTime();
    Long end = endNanos;
    while (!stopped) {
      long dueNanos = startNanos + (long) ((sentCount + 1) * 1e9 / rate);
      if (end != null && dueNanos - end > 0) {
        stopSending();
        return;
      }
      Writer writer = dueNanos - now > 0 ? null : idleWriters.poll();
      if (writer == null) {
        return;
      }
      sentCount++;
      writer.put(System.nanoTime() - Math.max(0, now - dueNanos - TICK_NANOS));
    }
  }

  /**
   * Sends the puts that are already due and waits for their responses.
   *
   * @return the number of puts still in flight after {@code graceNanos}
   */
  long stop(long graceNanos) throws InterruptedException {
    endNanos = System.nanoTime();
    if (tickFuture == null) {
      stopSending();
    }
    try {
      return drained.await(graceNanos, TimeUnit.NANOSECONDS) ? 0 : writerCount - idleWriters.size();
    } finally {
      if (tickFuture != null) {
        tickFuture.cancel(false);
      }
    }
  }

  private void stopSending() {
    stopped = true;
    checkDrained();
  }

  /** Returns the number of successful puts since the start, including the warm-up. */
  long acknowledged() {
    return acknowledged.get();
  }

  private void checkDrained() {
    if (stopped && idleWriters.size() == writerCount) {
      drained.countDown();
    }
  }

  /** Sends one put at a time. Only the thread that handles that RPC accesses the fields. */
  private final class Writer extends ClientCall.Listener<byte[]> {
    private final int index;
    private final SplittableRandom random;
    private int callIndex;
    private long startNanos;

    Writer(int index) {
      this.index = index;
      this.random = keys.random(index);
    }

    void put() {
      put(System.nanoTime());
    }

    void put(long dueNanos) {
      startNanos = dueNanos;
      PutRequest request = keys.timestampedPut(random, startNanos);
      new BenchOperation.UnaryCall(BenchMethodDescriptors.PUT, request)
          .send(benchChannelPool.channel(index, ++callIndex), this);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (status.isOk()) {
        acknowledged.incrementAndGet();
        recorder.recordSuccess(System.nanoTime() - startNanos);
      } else {
        recorder.recordError(ClientLoops.formatStatus(status));
      }
      if (rate == 0 && !stopped && status.isOk()) {
        put();
        return;
      }
      if (rate == 0 && !stopped) {
        benchChannelPool.schedule(this::put, ClientLoops.ERROR_BACKOFF_NANOS);
        return;
      }
      idleWriters.add(this);
      checkDrained();
    }
  }
}
