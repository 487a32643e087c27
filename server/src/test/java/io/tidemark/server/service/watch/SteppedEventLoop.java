package io.tidemark.server.service.watch;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * An event loop that runs tasks only when the test steps it. Tasks may be added from any thread.
 */
final class SteppedEventLoop extends ScheduledThreadPoolExecutor {
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  SteppedEventLoop() {
    super(1);
    setRemoveOnCancelPolicy(true);
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /** Schedules a timer that fires only on {@link #runTimers}, unless it has no delay. */
  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    ScheduledFuture<?> timer = super.schedule(task, 1, TimeUnit.DAYS);
    if (delay == 0) {
      timer.cancel(false);
      execute(task);
    }

    return timer;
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
