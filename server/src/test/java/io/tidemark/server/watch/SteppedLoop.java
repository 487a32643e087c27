package io.tidemark.server.watch;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** An event loop that runs a task when told. Any thread may add tasks. */
final class SteppedLoop extends ScheduledThreadPoolExecutor {
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  SteppedLoop() {
    super(1);
    setRemoveOnCancelPolicy(true);
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /** Timers wait for {@link #runTimers}. */
  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return super.schedule(task, 1, TimeUnit.DAYS);
  }

  int timers() {
    return getQueue().size();
  }

  /** The time of all timers that stand has come. */
  void runTimers() {
    for (Runnable timer : List.copyOf(getQueue())) {
      getQueue().remove(timer);
      timer.run();
    }
  }

  /** Runs the oldest task; false when there is none. */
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
