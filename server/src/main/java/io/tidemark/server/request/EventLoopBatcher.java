package io.tidemark.server.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.server.rpc.CallAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/**
 * Groups the items that arrive during one iteration of an event loop. The first item of a batch
 * adds a task to the event loop, which runs after the loop has read from its connections. An item
 * never waits for further ones, and a batch is bounded by what the loop reads in one iteration.
 *
 * <p>Thread-safe. Each event loop has its own lock, so event loops do not contend.
 *
 * @param <T> the type of the items
 */
final class EventLoopBatcher<T> {
  private final Map<Executor, Batch> byEventLoop = new ConcurrentHashMap<>();
  private final BiConsumer<Executor, List<T>> consumer;

  /**
   * Creates a batcher.
   *
   * @param consumer receives each batch with its event loop, on that loop; must not block
   */
  EventLoopBatcher(BiConsumer<Executor, List<T>> consumer) {
    this.consumer = consumer;
  }

  /** Adds an item to the event loop's next batch. */
  void add(Executor eventLoop, T item) {
    Batch batch = byEventLoop.get(eventLoop);
    if (batch == null) {
      batch = byEventLoop.computeIfAbsent(eventLoop, Batch::new);
    }
    if (batch.add(item)) {
      CallAttributes.execute(eventLoop, batch);
    }
  }

  private final class Batch implements Runnable {
    private final Executor eventLoop;

    @GuardedBy("this")
    private List<T> items = new ArrayList<>();

    Batch(Executor eventLoop) {
      this.eventLoop = eventLoop;
    }

    /** Returns whether the item is the first of its batch. */
    synchronized boolean add(T item) {
      items.add(item);
      return items.size() == 1;
    }

    private synchronized List<T> take() {
      List<T> taken = items;
      items = new ArrayList<>();
      return taken;
    }

    @Override
    public void run() {
      consumer.accept(eventLoop, take());
    }
  }
}
