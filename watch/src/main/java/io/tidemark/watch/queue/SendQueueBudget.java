package io.tidemark.watch.queue;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Priority;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory budget shared by the send queues of all streams of a member.
 *
 * <p>The limit is soft: a stream whose queue is empty may still queue one batch while usage is
 * within 150% of the limit. Blocked streams are notified when usage falls to the low watermark of
 * 125%. A client gets only {@linkplain ClientAccount#isWithinShare its share} of the limit and of
 * the low watermark. Modest batches have a reserve beyond that. Thread-safe.
 */
public final class SendQueueBudget {
  /** The heap overhead of an event beyond its encoded bytes: three objects and a list slot. */
  public static final int EVENT_OVERHEAD_BYTES = 76;

  /** The account whose share all streams with a slow client use together. */
  final ClientAccount slowReaders = new ClientAccount("slow readers");

  private final long maxBytes;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong events = new AtomicLong();

  /**
   * The callbacks of each client's blocked streams, at most one per stream. A set is never empty,
   * and changes only within a compute method of the map.
   */
  private final Map<ClientAccount, Set<Runnable>> waiters = new ConcurrentHashMap<>();

  public SendQueueBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  boolean fits(ClientAccount client, long additionalBytes, long additionalEvents) {
    return isWithinShare(
        client, maxBytes - heapBytes() - additionalBytes - EVENT_OVERHEAD_BYTES * additionalEvents);
  }

  /**
   * Returns whether a stream with an empty queue may exceed the limit by one batch of any size.
   *
   * @param onCapacity called when a rejected caller should retry, and possibly spuriously; must not
   *     block
   */
  boolean tryOvercommit(ClientAccount client, Runnable onCapacity) {
    // While streams are blocked, other streams must not keep usage above the low watermark and
    // starve them.
    long used = heapBytes();
    if (used <= (hasWaiters() ? lowWatermark() : maxBytes + maxBytes / 2)
        && isWithinShare(client, Math.max(0, lowWatermark() - used))) {
      return true;
    }
    waiters.compute(
        client,
        (key, blocked) -> {
          Set<Runnable> callbacks = blocked == null ? new LinkedHashSet<>() : blocked;
          callbacks.add(onCapacity);
          return callbacks;
        });
    // Check again: a concurrent release may have run before this waiter was added.
    return mayResume(client);
  }

  /**
   * Notifies the blocked streams if usage is at or below the low watermark. Call after freeing
   * bytes, with no lock held.
   */
  void notifyWaiters() {
    if (hasWaiters() && heapBytes() <= lowWatermark()) {
      for (ClientAccount client : waiters.keySet()) {
        Set<Runnable> callbacks = mayResume(client) ? waiters.remove(client) : null;
        if (callbacks != null) {
          callbacks.forEach(Runnable::run);
        }
      }
    }
  }

  /** Removes the callback of a closed stream. */
  void removeWaiter(ClientAccount client, Runnable onCapacity) {
    waiters.computeIfPresent(
        client,
        (key, callbacks) -> {
          callbacks.remove(onCapacity);
          return callbacks.isEmpty() ? null : callbacks;
        });
  }

  /** Returns whether a stream is blocked whose client has queued no more than this one. */
  boolean delaysWaiter(ClientAccount client) {
    long held = client.get(Usage.WATCH_QUEUE_BYTES);
    return waiters.keySet().stream().anyMatch(other -> other.get(Usage.WATCH_QUEUE_BYTES) <= held);
  }

  /**
   * Returns whether a client that has nothing queued may queue a modest batch ahead of those that
   * wait: up to 1/32 of what remains below twice the limit.
   */
  boolean fitsReserve(ClientAccount client, long additionalBytes, long additionalEvents) {
    return client.get(Usage.WATCH_QUEUE_BYTES) == 0
        && additionalBytes + EVENT_OVERHEAD_BYTES * additionalEvents
            <= (2 * maxBytes - heapBytes()) / 32;
  }

  /** Returns whether any stream is blocked on the budget. */
  boolean hasWaiters() {
    return !waiters.isEmpty();
  }

  /**
   * A blocked client resumes only well below its share. Otherwise each batch that it reads would
   * wake all its streams.
   */
  private boolean mayResume(ClientAccount client) {
    return isWithinShare(client, Math.floorDiv(lowWatermark() - heapBytes(), 2));
  }

  private boolean isWithinShare(ClientAccount client, long freeBytes) {
    return (client == slowReaders ? Priority.LOW : Priority.NORMAL)
        .isWithinShare(client.get(Usage.WATCH_QUEUE_BYTES), freeBytes);
  }

  private long lowWatermark() {
    return maxBytes + maxBytes / 4;
  }

  private long heapBytes() {
    return bytes.get() + EVENT_OVERHEAD_BYTES * events.get();
  }

  void add(ClientAccount client, long additionalBytes, long additionalEvents) {
    count(client, additionalBytes, additionalEvents);
    bytes.addAndGet(additionalBytes);
    events.addAndGet(additionalEvents);
  }

  static void count(ClientAccount client, long bytes, long events) {
    client.add(Usage.WATCH_QUEUE_BYTES, bytes + EVENT_OVERHEAD_BYTES * events);
  }

  public long bytes() {
    return bytes.get();
  }

  public long events() {
    return events.get();
  }
}
