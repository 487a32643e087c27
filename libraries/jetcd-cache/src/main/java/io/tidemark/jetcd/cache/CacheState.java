package io.tidemark.jetcd.cache;

import io.etcd.jetcd.ByteSequence;
import io.tidemark.jetcd.cache.ListWatchCache.Listener;
import io.tidemark.jetcd.cache.ListWatchCache.Snapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the cache's thread shares with the application. Only that thread publishes and waits, and it
 * holds no lock while it calls a listener.
 */
final class CacheState {
  private static final Logger LOG = LoggerFactory.getLogger(ListWatchCache.class);

  private final CompletableFuture<Void> firstList = new CompletableFuture<>();
  private final Queue<Listener> newListeners = new ConcurrentLinkedQueue<>();
  private final List<Listener> listeners = new ArrayList<>();
  private final Semaphore wakeUps = new Semaphore(0);
  private volatile Snapshot snapshot = new Snapshot(0, ShardedMap.EMPTY);
  private volatile @Nullable Throwable lastError;
  private volatile boolean closed;

  Snapshot snapshot() {
    return snapshot;
  }

  CompletableFuture<Void> synced() {
    return snapshot.revision() > 0 ? CompletableFuture.completedFuture(null) : firstList.copy();
  }

  Optional<Throwable> lastError() {
    return Optional.ofNullable(lastError);
  }

  void addListener(Listener listener) {
    newListeners.add(listener);
    wakeUp();
  }

  void close() {
    closed = true;
    wakeUp();
    firstList.completeExceptionally(new IllegalStateException("the cache is closed"));
  }

  boolean isClosed() {
    return closed;
  }

  void failed(Throwable error, boolean permanent) {
    lastError = error;
    if (permanent) {
      firstList.completeExceptionally(error);
    }
  }

  void recovered() {
    lastError = null;
  }

  void publish(Snapshot next, Set<ByteSequence> changedKeys) {
    if (snapshot.revision() == 0) {
      recovered();
    }
    snapshot = next;
    firstList.complete(null);
    if (!changedKeys.isEmpty()) {
      listeners.forEach(listener -> call(listener, changedKeys));
    }
  }

  /** Makes {@link #await} check its condition again. */
  void wakeUp() {
    wakeUps.release();
  }

  /**
   * Returns whether the condition became true in time, and makes the first call of new listeners
   * meanwhile. Throws {@link CancellationException} once the cache is closed.
   */
  boolean await(BooleanSupplier condition, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!closed) {
      while (snapshot.revision() > 0 && !newListeners.isEmpty()) {
        Listener listener = newListeners.remove();
        listeners.add(listener);
        call(listener, snapshot.entries().keySet());
      }
      if (condition.getAsBoolean()) {
        return true;
      }
      try {
        if (!wakeUps.tryAcquire(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          return false;
        }
      } catch (InterruptedException e) {
        LOG.debug("ignoring an interrupt, because only close() stops the cache", e);
      }
      wakeUps.drainPermits();
    }
    throw new CancellationException();
  }

  private void call(Listener listener, Set<ByteSequence> keys) {
    try {
      if (!closed) {
        listener.onChange(Collections.unmodifiableSet(keys));
      }
    } catch (Throwable e) {
      LOG.error("a cache listener failed", e);
    }
  }
}
