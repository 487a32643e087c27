package io.tidemark.watch;

import io.tidemark.watch.runtime.WorkerLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * One dispatcher with its thread and its catch-up threads. A stream belongs to one shard for its
 * whole life, so its requests, events and progress notifications are ordered by a single thread.
 *
 * <p>Thread-safe, except for the methods that run an iteration in place of a thread.
 */
final class WatchShard implements AutoCloseable {
  private final WatchDispatcher dispatcher;
  private final WorkerLoop dispatcherLoop;
  private final CatchUpWorker catchUpWorker;
  private final List<WorkerLoop> catchUpLoops = new ArrayList<>();

  /** Set before the dispatcher thread starts, and confined to that thread afterwards. */
  private boolean startCatchUpThreads;

  /**
   * Creates a shard at the ring's newest revision.
   *
   * @param name the prefix of its thread names
   */
  WatchShard(
      String name,
      UnsyncedWatcherSyncer.Dependencies dependencies,
      LongSupplier nanoClock,
      Consumer<Throwable> onFatalError) {
    this.catchUpWorker = new CatchUpWorker(this::signalCatchUpThreads, this::signal);
    this.dispatcher = new WatchDispatcher(dependencies, nanoClock, catchUpWorker);
    this.dispatcherLoop = new WorkerLoop(name + "-dispatch", dispatcher, onFatalError);
    for (int i = 0; i < CatchUpWorker.THREADS; i++) {
      catchUpLoops.add(new WorkerLoop(name + "-catch-up-" + i, catchUpWorker, onFatalError));
    }
  }

  /** Starts the dispatcher thread. The catch-up threads start with their first task. */
  void start() {
    startCatchUpThreads = true;
    dispatcherLoop.start();
  }

  WatchDispatcher dispatcher() {
    return dispatcher;
  }

  /** Wakes the dispatcher thread. */
  void signal() {
    dispatcherLoop.signal();
  }

  void schedule(WatchStream stream) {
    dispatcher.schedule(stream);
    signal();
  }

  /** Runs one iteration of the dispatcher, for tests that do not start the threads. */
  int stepDispatcher() {
    return dispatcher.doWork();
  }

  /** Runs at most one catch-up task, for tests that do not start the threads. */
  int stepCatchUpWorker() {
    return catchUpWorker.doWork();
  }

  @Override
  public void close() {
    dispatcherLoop.close();
    catchUpLoops.forEach(WorkerLoop::close);
  }

  private void signalCatchUpThreads() {
    if (startCatchUpThreads) {
      startCatchUpThreads = false;
      catchUpLoops.forEach(WorkerLoop::start);
    }
    catchUpLoops.forEach(WorkerLoop::signal);
  }
}
