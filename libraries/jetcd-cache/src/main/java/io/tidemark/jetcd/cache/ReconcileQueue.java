package io.tidemark.jetcd.cache;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A level-triggered work queue. After a key is added, a reconciliation of that key starts at least
 * once. The queue holds each key once, and never reconciles a key on two threads at a time. It
 * retries a failed key with exponential backoff, from 100 milliseconds to one minute.
 *
 * <p>Thread-safe. No method blocks.
 *
 * @param <K> the type of the keys, which must be usable in a {@link HashMap}
 */
public final class ReconcileQueue<K> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReconcileQueue.class);
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

  /**
   * Makes the actual state of a key match its desired state.
   *
   * @param <K> the type of the keys
   */
  @FunctionalInterface
  public interface Reconciler<K> {
    /** Reads the current state of the key and acts on it. May block. Throws to request a retry. */
    void reconcile(K key) throws Exception;
  }

  private final Reconciler<K> reconciler;
  private final ScheduledThreadPoolExecutor executor;

  // Guarded by this.
  private final Set<K> dirty = new HashSet<>();
  private final Set<K> running = new HashSet<>();
  private final Map<K, Integer> failures = new HashMap<>();
  private final Map<K, Future<?>> retries = new HashMap<>();

  /** Creates a queue that reconciles keys on the given number of daemon threads. */
  public ReconcileQueue(int workers, Reconciler<K> reconciler) {
    if (workers < 1) {
      throw new IllegalArgumentException("workers must be positive: " + workers);
    }
    this.reconciler = reconciler;
    this.executor =
        new ScheduledThreadPoolExecutor(
            workers,
            task -> {
              Thread thread = new Thread(task, "jetcd-reconcile");
              thread.setDaemon(true);
              return thread;
            });
    executor.setRemoveOnCancelPolicy(true);
  }

  /** Requests a reconciliation of the key, and ends its backoff. Does nothing after closing. */
  public synchronized void add(K key) {
    if (executor.isShutdown() || !dirty.add(key)) {
      return;
    }
    Future<?> retry = retries.remove(key);
    if (retry != null) {
      retry.cancel(false);
    }
    if (!running.contains(key)) {
      executor.execute(() -> reconcile(key));
    }
  }

  /** Adds each of the keys. */
  public void addAll(Collection<? extends K> keys) {
    keys.forEach(this::add);
  }

  private void reconcile(K key) {
    synchronized (this) {
      dirty.remove(key);
      running.add(key);
    }
    boolean succeeded = false;
    try {
      reconciler.reconcile(key);
      succeeded = true;
    } catch (Throwable e) {
      if (!executor.isShutdown()) {
        LOG.warn("failed to reconcile '{}', retrying", key, e);
      }
    } finally {
      finish(key, succeeded);
    }
  }

  private synchronized void finish(K key, boolean succeeded) {
    running.remove(key);
    if (succeeded) {
      failures.remove(key);
    } else if (!executor.isShutdown()) {
      long delay = Backoff.after(failures.merge(key, 1, Integer::sum), MAX_BACKOFF).toMillis();
      retries.put(key, executor.schedule(() -> add(key), delay, TimeUnit.MILLISECONDS));
    }
    if (dirty.remove(key)) {
      add(key);
    }
  }

  /** Discards the waiting keys, and interrupts running reconciliations without waiting for them. */
  @Override
  public synchronized void close() {
    executor.shutdownNow();
  }
}
