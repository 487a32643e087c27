package io.tidemark.watch;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Iterator;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Actions on many watchers, spread over several iterations of the event loop so that it keeps
 * serving other calls. An action must allow for a watcher that has changed its state meanwhile.
 *
 * <p>Confined to the shard's event loop.
 */
final class WatcherTasks {
  static final int MAX_PER_ITERATION = 1_024;

  private record Task(Iterator<Watcher> watchers, Consumer<Watcher> action, Runnable onDone) {}

  private final Queue<Task> tasks = new ArrayDeque<>();

  /** Adds an action on each of these watchers. The collection must not change afterwards. */
  void add(Collection<Watcher> watchers, Consumer<Watcher> action) {
    add(watchers, action, () -> {});
  }

  void add(Collection<Watcher> watchers, Consumer<Watcher> action, Runnable onDone) {
    tasks.add(new Task(watchers.iterator(), action, onDone));
  }

  boolean isEmpty() {
    return tasks.isEmpty();
  }

  /** Runs a bounded number of actions, taking the tasks in turn, and returns the work done. */
  int runSome() {
    int work = 0;
    for (; work < MAX_PER_ITERATION && !tasks.isEmpty(); work++) {
      Task task = tasks.remove();
      for (; work < MAX_PER_ITERATION && task.watchers.hasNext(); work++) {
        task.action.accept(task.watchers.next());
      }
      if (task.watchers.hasNext()) {
        tasks.add(task);
      } else {
        task.onDone.run();
      }
    }
    return work;
  }
}
