package io.tidemark.server.service.watch;

import io.tidemark.common.flow.FairQueue;
import io.tidemark.watch.model.WatchLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the watch calls of one event loop that have responses to send. However many calls
 * become ready together, the loop is woken once and serves them in a single task, or in several if
 * there is a lot of data. Each call is queued at most once.
 *
 * <p>The order within one task does not matter, because Netty writes only afterwards. Calls that a
 * task leaves over are served in the order of a {@link FairQueue}, charged by bytes.
 */
final class WatchSendScheduler {
  /**
   * The bytes that one event loop task may send before it yields. Netty writes nothing to the
   * sockets until the task ends, so all of them stay buffered.
   */
  static final long MAX_BYTES_PER_RUN = 4 << 20;

  /**
   * If one event loop task sends small responses to at least this many calls, their next sends are
   * delayed so that more events share a response.
   */
  static final int FAN_OUT_THRESHOLD_CALLS = 64;

  /**
   * Only calls that sent fewer bytes than this are delayed to batch their events. For larger sends
   * the per-message overhead is negligible.
   */
  private static final long SMALL_SEND_BYTES = 32 << 10;

  /**
   * After sending to many calls at once, their next sends are delayed by this multiple of the time
   * that the sending took.
   */
  private static final int BATCH_DELAY_FACTOR = 10;

  private static final long MAX_BATCH_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private final ScheduledExecutorService eventLoop;
  private final WatchResponseCache responseCache;
  private final ConcurrentLinkedQueue<WatchCall> readyCalls = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean runScheduled = new AtomicBoolean();

  /** Confined to the event loop. While it is not empty, all ready calls pass through it. */
  private final FairQueue<WatchCall> backlog = new FairQueue<>();

  WatchSendScheduler(ScheduledExecutorService eventLoop, WatchResponseEncoder encoder) {
    this.eventLoop = eventLoop;
    this.responseCache = new WatchResponseCache(encoder);
  }

  /** Returns the cache that this event loop's calls share. Must be called on the event loop. */
  WatchResponseCache responseCache() {
    return responseCache;
  }

  /**
   * Queues a call for sending. May be called from any thread. The caller must ensure that the call
   * is not already queued.
   */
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
    for (WatchCall call = nextCall(); call != null; call = nextCall()) {
      long bytes = call.runSend();
      if (bytes > 0 && bytes < SMALL_SEND_BYTES) {
        smallSends.add(call);
      }
      sent += bytes;
      if (backlog.size() > 0) {
        backlog.charge(call.flow(), bytes);
      }
      if (sent >= MAX_BYTES_PER_RUN) {
        moveReadyCallsToBacklog();
        scheduleRun(); // continue after Netty has written to the sockets
        return;
      }
    }
    responseCache.clear();
    if (smallSends.size() >= FAN_OUT_THRESHOLD_CALLS) {
      delayForBatching(smallSends, startNanos);
    }
  }

  private @Nullable WatchCall nextCall() {
    if (backlog.size() == 0) {
      return readyCalls.poll();
    }
    moveReadyCallsToBacklog();
    return backlog.poll();
  }

  private void moveReadyCallsToBacklog() {
    for (WatchCall call = readyCalls.poll(); call != null; call = readyCalls.poll()) {
      backlog.add(call.flow(), call, WatchLimits.SMALL_BATCH_BYTES);
    }
  }

  /**
   * Delays the next send of the calls in a large fan-out. A message costs ten times as much as an
   * event in it, so sending one message per call and revision would monopolize the event loop and
   * delay writes. After the delay, each call gets the accumulated events in one message. Other
   * calls are not affected.
   */
  private void delayForBatching(List<WatchCall> calls, long startNanos) {
    calls.removeIf(call -> !call.tryDefer());
    // Measure the elapsed time in a new task, so that it includes the socket writes already queued
    // on the event loop. They are most of the work.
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
