package io.tidemark.watch;

import io.tidemark.watch.history.RetainedHistory;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link WatchDispatcher} on an event loop. The streams of that loop's connections belong
 * to it, so their requests and responses never change threads.
 *
 * <p>Confined to the event loop, except for {@link #signal}.
 */
final class WatchShard {
  private final ScheduledExecutorService eventLoop;
  private final WatchDispatcher dispatcher;
  private final CatchUpWorker catchUpWorker;
  private final BooleanSupplier isRunning;
  private final Consumer<Throwable> onFatalError;
  private final Runnable iteration = this::runIteration;

  /** The signals that no idle iteration has followed. An iteration is scheduled unless it is 0. */
  private final AtomicLong signals = new AtomicLong();

  private @Nullable ScheduledFuture<?> timer;

  /**
   * Creates a shard at the ring's newest revision.
   *
   * @param catchUpThreads runs what may block on disk I/O
   * @param isRunning whether to schedule work; tests step the shard instead
   */
  WatchShard(
      ScheduledExecutorService eventLoop,
      Executor catchUpThreads,
      UnsyncedWatcherSyncer.Dependencies dependencies,
      LongSupplier nanoClock,
      BooleanSupplier isRunning,
      Consumer<Throwable> onFatalError) {
    this.eventLoop = eventLoop;
    this.isRunning = isRunning;
    this.onFatalError = onFatalError;
    this.catchUpWorker =
        new CatchUpWorker(
            () -> {
              if (isRunning.getAsBoolean()) {
                catchUpThreads.execute(this::stepCatchUpWorker);
              }
            },
            this::signal);
    this.dispatcher =
        new WatchDispatcher(
            dependencies,
            nanoClock,
            catchUpWorker,
            new RetainedHistory(dependencies.watchHistory().compactRevision(), catchUpThreads));
  }

  WatchDispatcher dispatcher() {
    return dispatcher;
  }

  /** Schedules an iteration of the dispatcher. May be called from any thread; does not block. */
  void signal() {
    if (isRunning.getAsBoolean() && signals.getAndIncrement() == 0) {
      try {
        eventLoop.execute(iteration);
      } catch (RejectedExecutionException stopped) {
        // The event loop has closed its connections.
      }
    }
  }

  /** Runs one iteration of the dispatcher, and returns the work done. */
  int stepDispatcher() {
    return dispatcher.doWork();
  }

  /** Runs at most one catch-up task, and returns their number. */
  int stepCatchUpWorker() {
    return catchUpWorker.doWork();
  }

  private void runIteration() {
    if (!isRunning.getAsBoolean()) {
      return;
    }
    try {
      long handled = signals.get();
      if (stepDispatcher() > 0 || !signals.compareAndSet(handled, 0)) {
        // Unlike a task, a timer lets the event loop serve its connections first.
        var unused = eventLoop.schedule(iteration, 0, TimeUnit.NANOSECONDS);
      } else {
        signalAfter(dispatcher.idleNanos());
      }
    } catch (RejectedExecutionException stopped) {
      // The event loop has closed its connections.
    } catch (RuntimeException | Error failure) {
      onFatalError.accept(failure);
    }
  }

  private void signalAfter(long nanos) {
    if (timer != null && timer.getDelay(TimeUnit.NANOSECONDS) > nanos) {
      timer.cancel(false);
    }
    if (nanos != Long.MAX_VALUE && (timer == null || timer.isDone())) {
      timer = eventLoop.schedule(this::signal, nanos, TimeUnit.NANOSECONDS);
    }
  }
}
