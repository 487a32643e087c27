package io.tidemark.common.concurrent;

import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A one-shot timer that replaces a periodic task, so that an idle member does not wake up. Whoever
 * adds work arms the timer afterwards, and the task arms it again while work remains. Thread-safe;
 * never blocks.
 */
public final class OnDemandTimer {
  private final ScheduledExecutorService executor;
  private final Duration delay;
  private final Runnable task;
  private final AtomicBoolean armed = new AtomicBoolean();

  /**
   * Creates a timer that is not armed.
   *
   * @param executor runs the task; must discard tasks after its shutdown, and not reject them
   */
  public OnDemandTimer(ScheduledExecutorService executor, Duration delay, Runnable task) {
    this.executor = executor;
    this.delay = delay;
    this.task = task;
  }

  /** Runs the task after the delay. If a run is pending already, costs only a volatile read. */
  public void arm() {
    armAfter(delay);
  }

  /** Like {@link #arm}, with another delay. A pending run keeps its time. */
  public void armAfter(Duration otherDelay) {
    if (!armed.get() && armed.compareAndSet(false, true)) {
      var unused = executor.schedule(this::run, otherDelay.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private void run() {
    // Disarm first: work that the task does not see then arms the timer again.
    armed.set(false);
    try {
      task.run();
    } catch (RuntimeException e) {
      arm(); // the task may have failed before it found the remaining work
      throw e;
    }
  }
}
