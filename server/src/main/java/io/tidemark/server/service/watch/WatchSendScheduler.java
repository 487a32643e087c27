package io.tidemark.server.service.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The calls of one event loop that have something to send. However many become ready together, the
 * loop is woken once and sends for all of them in one turn, or in a few when it is much. Holds each
 * call at most once.
 */
final class WatchSendScheduler {
  /** Nothing of a turn leaves the network buffers before its end. */
  static final long MAX_BYTES_PER_RUN = 4 << 20;

  /** So many calls in one turn are a crowd, if they had few bytes each. */
  static final int FAN_OUT_THRESHOLD_CALLS = 64;

  /** With as many bytes, what a message costs by itself doesn't count any more. */
  private static final long SMALL_SEND_BYTES = 32 << 10;

  /** A crowd rests so many times as long as it took to serve. */
  private static final int BATCH_DELAY_FACTOR = 10;

  private static final long MAX_BATCH_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private final ScheduledExecutorService eventLoop;
  private final WatchResponseCache responseCache;
  private final ConcurrentLinkedQueue<WatchCall> readyCalls = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean runScheduled = new AtomicBoolean();

  WatchSendScheduler(ScheduledExecutorService eventLoop, WatchResponseEncoder encoder) {
    this.eventLoop = eventLoop;
    this.responseCache = new WatchResponseCache(encoder);
  }

  /** Thread: the event loop. */
  WatchResponseCache responseCache() {
    return responseCache;
  }

  /** Any thread. The caller sees to it that the call isn't waiting here already. */
  void enqueue(WatchCall call) {
    readyCalls.add(call);
    scheduleRun();
  }

  private void scheduleRun() {
    if (runScheduled.compareAndSet(false, true)) {
      try {
        eventLoop.execute(this::run);
      } catch (RejectedExecutionException stopped) {
        readyCalls.clear();
      }
    }
  }

  private void run() {
    runScheduled.set(false);
    long startNanos = System.nanoTime();
    List<WatchCall> smallSends = new ArrayList<>();
    long sent = 0;
    for (WatchCall call = readyCalls.poll(); call != null; call = readyCalls.poll()) {
      long bytes = call.runSend();
      if (bytes > 0 && bytes < SMALL_SEND_BYTES) {
        smallSends.add(call);
      }
      sent += bytes;
      if (sent >= MAX_BYTES_PER_RUN) {
        scheduleRun(); // behind the tasks that write what was sent
        return;
      }
    }
    responseCache.clear();
    if (smallSends.size() >= FAN_OUT_THRESHOLD_CALLS) {
      delayForBatching(smallSends, startNanos);
    }
  }

  /**
   * A message costs ten times what an event in it does. Served at each revision, a crowd would have
   * the loop to itself, and writers would wait behind it; after a rest it gets all that came
   * meanwhile in one message each. Other calls are served as ever.
   */
  private void delayForBatching(List<WatchCall> calls, long startNanos) {
    calls.removeIf(call -> !call.tryDefer());
    // Behind the tasks that write what was sent, which are most of the work.
    eventLoop.execute(
        () -> {
          long nanos =
              Math.min(
                  MAX_BATCH_DELAY_NANOS, BATCH_DELAY_FACTOR * (System.nanoTime() - startNanos));
          var unused =
              eventLoop.schedule(() -> calls.forEach(this::enqueue), nanos, TimeUnit.NANOSECONDS);
        });
  }
}
