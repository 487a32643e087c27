package io.tidemark.ctl.bench.runner;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchMethodDescriptors;
import io.tidemark.ctl.bench.client.BenchOperation;
import io.tidemark.ctl.bench.client.ClientLoops;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writers that together put stamped values at a rate. A put that is due while every writer waits
 * for an answer is sent late, and its time counts from when it was due, as in {@link ClientLoops}.
 * Only the tick, by which any put may be late, is left out. The stamp is where its time begins.
 *
 * <p>Thread: {@link #start} and {@link #stop} from the thread that runs the load; writers live on
 * the event loops.
 */
final class RateLimitedPuts {
  private static final long TICK_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final BenchChannelPool connections;
  private final BenchKeySpace keys;
  private final int rate;
  private final LatencyRecorder tally;
  private final Queue<Writer> idle;
  private final int writers;
  private final AtomicLong acknowledged = new AtomicLong();
  private final CountDownLatch drained = new CountDownLatch(1);

  /** No put that is due after this moment is sent; null until {@link #stop}. */
  private volatile @Nullable Long endNanos;

  /** No put is sent any more. */
  private volatile boolean stopped;

  private @Nullable ScheduledFuture<?> ticking;

  /** Ticks only: puts that were sent so far. */
  private long sent;

  RateLimitedPuts(
      BenchChannelPool connections,
      BenchKeySpace keys,
      int writers,
      int rate,
      LatencyRecorder tally) {
    this.connections = connections;
    this.keys = keys;
    this.writers = writers;
    this.rate = rate;
    this.tally = tally;
    this.idle = new ArrayBlockingQueue<>(writers);
    for (int i = 0; i < writers; i++) {
      idle.add(new Writer(i));
    }
  }

  void start() {
    if (rate == 0) {
      for (Writer writer = idle.poll(); writer != null; writer = idle.poll()) {
        writer.put();
      }
      return;
    }
    long begun = System.nanoTime();
    ticking =
        connections
            .timer()
            .scheduleAtFixedRate(() -> tick(begun), 0, TICK_NANOS, TimeUnit.NANOSECONDS);
  }

  private void tick(long begun) {
    long now = System.nanoTime();
    Long end = endNanos;
    while (!stopped) {
      long due = begun + (long) ((sent + 1) * 1e9 / rate);
      if (end != null && due - end > 0) {
        sendNoMore();
        return;
      }
      Writer writer = due - now > 0 ? null : idle.poll();
      if (writer == null) {
        return;
      }
      sent++;
      writer.put(System.nanoTime() - Math.max(0, now - due - TICK_NANOS));
    }
  }

  /**
   * Sends what is due by now and waits for the answers; returns how many puts were still open after
   * the grace.
   */
  long stop(long graceNanos) throws InterruptedException {
    endNanos = System.nanoTime();
    if (ticking == null) {
      sendNoMore();
    }
    try {
      return drained.await(graceNanos, TimeUnit.NANOSECONDS) ? 0 : writers - idle.size();
    } finally {
      if (ticking != null) {
        ticking.cancel(false);
      }
    }
  }

  private void sendNoMore() {
    stopped = true;
    checkDrained();
  }

  /** Puts that succeeded since the start, warm-up included. */
  long acknowledged() {
    return acknowledged.get();
  }

  private void checkDrained() {
    if (stopped && idle.size() == writers) {
      drained.countDown();
    }
  }

  /** One put at a time. Fields belong to the call's thread. */
  private final class Writer extends ClientCall.Listener<byte[]> {
    private final int number;
    private final SplittableRandom random;
    private int turn;
    private long begun;

    Writer(int number) {
      this.number = number;
      this.random = keys.random(number);
    }

    void put() {
      put(System.nanoTime());
    }

    void put(long sinceNanos) {
      begun = sinceNanos;
      PutRequest request = keys.stampedPut(random, begun);
      new BenchOperation.UnaryCall(BenchMethodDescriptors.PUT, request)
          .send(connections.channel(number, ++turn), this);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (status.isOk()) {
        acknowledged.incrementAndGet();
        tally.done(System.nanoTime() - begun);
      } else {
        tally.failed(ClientLoops.textOf(status));
      }
      if (rate == 0 && !stopped && status.isOk()) {
        put();
        return;
      }
      if (rate == 0 && !stopped) {
        connections.later(this::put, ClientLoops.PAUSE_AFTER_ERROR_NANOS);
        return;
      }
      idle.add(this);
      checkDrained();
    }
  }
}
