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
  static final long TURN_BYTES = 4 << 20;

  /** So many calls in one turn are a crowd, if they had few bytes each. */
  static final int CROWD_CALLS = 64;

  /** With as many bytes, what a message costs by itself doesn't count any more. */
  private static final long FEW_BYTES = 32 << 10;

  /** A crowd rests so many times as long as it took to serve. */
  private static final int REST_FACTOR = 10;

  private static final long REST_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(25);

  private final ScheduledExecutorService loop;
  private final WatchResponseCache replies;
  private final ConcurrentLinkedQueue<WatchCall> waiting = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean awake = new AtomicBoolean();

  WatchSendScheduler(ScheduledExecutorService loop, WatchResponseEncoder replies) {
    this.loop = loop;
    this.replies = new WatchResponseCache(replies);
  }

  /** Thread: the event loop. */
  WatchResponseCache replies() {
    return replies;
  }

  /** Any thread. The caller sees to it that the call isn't waiting here already. */
  void add(WatchCall call) {
    waiting.add(call);
    wake();
  }

  private void wake() {
    if (awake.compareAndSet(false, true)) {
      try {
        loop.execute(this::run);
      } catch (RejectedExecutionException stopped) {
        waiting.clear();
      }
    }
  }

  private void run() {
    awake.set(false);
    long began = System.nanoTime();
    List<WatchCall> served = new ArrayList<>();
    long sent = 0;
    for (WatchCall call = waiting.poll(); call != null; call = waiting.poll()) {
      long bytes = call.turn();
      if (bytes > 0 && bytes < FEW_BYTES) {
        served.add(call);
      }
      sent += bytes;
      if (sent >= TURN_BYTES) {
        wake(); // behind the tasks that write what was sent
        return;
      }
    }
    replies.clear();
    if (served.size() >= CROWD_CALLS) {
      rest(served, began);
    }
  }

  /**
   * A message costs ten times what an event in it does. Served at each revision, a crowd would have
   * the loop to itself, and writers would wait behind it; after a rest it gets all that came
   * meanwhile in one message each. Other calls are served as ever.
   */
  private void rest(List<WatchCall> crowd, long beganNanos) {
    crowd.removeIf(call -> !call.rest());
    // Behind the tasks that write what was sent, which are most of the work.
    loop.execute(
        () -> {
          long nanos = Math.min(REST_NANOS_MAX, REST_FACTOR * (System.nanoTime() - beganNanos));
          var unused = loop.schedule(() -> crowd.forEach(this::add), nanos, TimeUnit.NANOSECONDS);
        });
  }
}
