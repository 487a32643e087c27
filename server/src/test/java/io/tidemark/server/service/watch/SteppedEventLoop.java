package io.tidemark.server.service.watch;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * An event loop that runs tasks only when the test steps it. Tasks may be added from any thread.
 */
final class SteppedEventLoop extends ScheduledThreadPoolExecutor {
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final Map<Object, Duration> timerDelays = new ConcurrentHashMap<>();

  SteppedEventLoop() {
    super(1);
    setRemoveOnCancelPolicy(true);
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /** Schedules a timer that fires only on {@link #runTimers}. */
  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    ScheduledFuture<?> timer = super.schedule(task, 1, TimeUnit.DAYS);
    timerDelays.put(timer, Duration.ofNanos(unit.toNanos(delay)));
    return timer;
  }

  /** Returns the number of pending timers whose delay is shorter than {@code time}. */
  long timersWithin(Duration time) {
    return getQueue().stream()
        .filter(timer -> timerDelays.getOrDefault(timer, time).compareTo(time) < 0)
        .count();
  }

  /** Fires all pending timers. */
  void runTimers() {
    for (Runnable timer : List.copyOf(getQueue())) {
      getQueue().remove(timer);
      timer.run();
    }
  }

  /** Runs the oldest task. Returns false if there is none. */
  boolean step() {
    Runnable task = tasks.poll();
    if (task == null) {
      return false;
    }
    task.run();
    return true;
  }

  void runAll() {
    while (step()) {}
  }
}
