package io.tidemark.watch.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The outbound queue of one watch stream, which has two lanes.
 *
 * <p>The <b>control lane</b> (created, rejected and canceled responses) has priority over events.
 * The <b>event lane</b> (events, server-side cancellations and progress notifications) is FIFO per
 * watcher. Watchers are served round-robin in quanta of {@link LaneSegment#QUANTUM_BYTES}, and a
 * stream-wide progress notification is a barrier that no message overtakes.
 *
 * <p>When the queue is full, it applies backpressure: {@link #offer} returns false, the watcher
 * becomes a victim, and {@code onDrained} is called when there is capacity again. Control messages
 * and cancellations are small and bounded in number, so they are always accepted.
 *
 * <p>Thread-safe: the dispatcher enqueues and the transport polls under one lock. The lock is never
 * held during I/O or a callback, except for the transport's {@code hasCapacity} predicate.
 */
public final class WatchSendQueue {
  /** The heap overhead of a queued message, excluding its events. */
  public static final long MESSAGE_OVERHEAD_BYTES = 96;

  /**
   * The limits and shared state of a send queue.
   *
   * @param maxBytes the limit on the bytes queued for this stream
   * @param maxBatchBytes the limit on the size of a coalesced batch
   * @param budget the budget shared by all streams
   * @param compactRevision supplies the store's current compact revision
   * @param defaultClient the account that is charged until {@link #setClient} is called
   */
  public record Limits(
      long maxBytes,
      long maxBatchBytes,
      SendQueueBudget budget,
      LongSupplier compactRevision,
      ClientAccount defaultClient) {}

  private final long maxBytes;
  private final SendQueueBudget budget;
  private final LongSupplier compactRevision;
  private final Runnable onOutbound;
  private final Runnable onDrained;

  @GuardedBy("this")
  private final ArrayDeque<WatchMessage> control = new ArrayDeque<>(4);

  @GuardedBy("this")
  private final EventLane lane;

  /**
   * Whether the last poll returned null, so that the transport is waiting for {@code onOutbound}.
   */
  @GuardedBy("this")
  private boolean consumerWaiting = true;

  /**
   * Whether a watcher is blocked by backpressure, so that {@code onDrained} must be called when
   * there is capacity again.
   */
  @GuardedBy("this")
  private boolean victimWaiting;

  @GuardedBy("this")
  private boolean closed;

  public WatchSendQueue(Limits limits, Runnable onOutbound, Runnable onDrained) {
    this.maxBytes = limits.maxBytes();
    this.budget = limits.budget();
    this.lane = new EventLane(limits, onDrained);
    this.compactRevision = limits.compactRevision();
    this.onOutbound = onOutbound;
    this.onDrained = onDrained;
  }

  /** Sets the client that is charged for this queue. Must be called before anything is queued. */
  public synchronized void setClient(ClientAccount client) {
    lane.client = client;
  }

  private synchronized ClientAccount client() {
    return lane.client;
  }

  /** Queues a created response ahead of all queued events. */
  public void enqueueCreated(WatchMessage message) {
    // The client would apply an earlier stream-wide progress notification to the new watcher too.
    // So that notification is either sent before the created response or dropped; clients repeat
    // progress requests that get no response.
    addControlMessage(message, true, null);
  }

  /**
   * Queues a response that belongs to no watcher, such as a rejected create request, ahead of all
   * queued events.
   */
  public void enqueueControl(WatchMessage message) {
    addControlMessage(message, false, null);
  }

  /** Discards the watcher's queued messages and queues its canceled response. */
  public void enqueueCanceled(WatchMessage message, @Nullable WatcherQueue queue) {
    addControlMessage(message, false, queue);
    budget.notifyWaiters();
  }

  private void addControlMessage(
      WatchMessage message, boolean flushBarriers, @Nullable WatcherQueue queueToPurge) {
    boolean wakeConsumer;
    synchronized (this) {
      if (closed) {
        return;
      }
      if (queueToPurge != null) {
        lane.purge(queueToPurge);
      }
      if (flushBarriers) {
        addProgressToControl(lane.flushOrDropBarriers());
      }
      control.add(message);
      wakeConsumer = getAndClearConsumerWaiting();
    }
    if (wakeConsumer) {
      onOutbound.run();
    }
  }

  /**
   * Queues one event batch for a watcher, as one message or as several fragments. If the last
   * message is also a fragment, the queue accepts no events of other watchers until the remaining
   * fragments have been offered.
   *
   * @return false if the queue is full; nothing was queued, and {@code onDrained} is called when
   *     the queue has drained
   */
  public boolean offer(WatcherQueue queue, List<WatchMessage.Events> fragments) {
    long batchBytes = 0;
    int batchEvents = 0;
    for (WatchMessage.Events fragment : fragments) {
      batchBytes += bytesOf(fragment);
      batchEvents += fragment.events().size();
    }
    boolean wakeConsumer;
    synchronized (this) {
      if (closed) {
        return true;
      }
      boolean incomplete = fragments.get(fragments.size() - 1).fragment();
      if (!lane.admits(queue, batchBytes, batchEvents, incomplete, consumerWaiting)) {
        victimWaiting = true;
        return false;
      }
      for (WatchMessage.Events fragment : fragments) {
        lane.append(queue, fragment, bytesOf(fragment), fragment.events().size());
      }
      wakeConsumer = getAndClearConsumerWaiting();
    }
    if (wakeConsumer) {
      onOutbound.run();
    }
    return true;
  }

  /** Queues a watcher's final message after its events, even if the queue is full. */
  public void enqueueTerminal(WatcherQueue queue, WatchMessage message) {
    boolean wakeConsumer;
    synchronized (this) {
      if (closed) {
        return;
      }
      lane.append(queue, message, MESSAGE_OVERHEAD_BYTES, 0);
      wakeConsumer = getAndClearConsumerWaiting();
    }
    if (wakeConsumer) {
      onOutbound.run();
    }
  }

  /**
   * Queues a progress notification for one watcher after its events, or drops it if the queue is
   * full.
   */
  public void enqueueProgress(WatcherQueue queue, long revision) {
    WatchMessage.Progress message = new WatchMessage.Progress(queue.watchId, revision);
    boolean wakeConsumer;
    synchronized (this) {
      if (closed) {
        return;
      }
      if (lane.replaceProgress(queue, message)) {
        return;
      }
      if (!lane.hasNoMessages() && lane.bytes() + MESSAGE_OVERHEAD_BYTES > maxBytes) {
        return;
      }
      lane.append(queue, message, MESSAGE_OVERHEAD_BYTES, 0);
      wakeConsumer = getAndClearConsumerWaiting();
    }
    if (wakeConsumer) {
      onOutbound.run();
    }
  }

  /** Queues a stream-wide progress notification after all queued messages. */
  public void enqueueProgressAll(long revision) {
    boolean wakeConsumer;
    synchronized (this) {
      if (closed) {
        return;
      }
      if (!lane.addBarrier(revision)) {
        addProgressToControl(revision);
      }
      wakeConsumer = getAndClearConsumerWaiting();
    }
    if (wakeConsumer) {
      onOutbound.run();
    }
  }

  /** Dequeues the next message to send, or returns null if none is available. */
  public @Nullable WatchMessage poll(LongPredicate hasCapacity) {
    WatchMessage message;
    boolean drained;
    synchronized (this) {
      message =
          lane.isSendingFragments() || control.isEmpty() ? lane.next(hasCapacity) : control.poll();
      consumerWaiting = message == null;
      drained = victimWaiting && lane.hasDrained();
      if (drained) {
        victimWaiting = false;
      }
    }
    if (drained) {
      onDrained.run();
    }
    budget.notifyWaiters();
    return message instanceof WatchMessage.Compacted compacted
        ? withCurrentCompactRevision(compacted)
        : message;
  }

  /**
   * Updates the message's compact revision, which may have advanced while the message was queued.
   */
  private WatchMessage withCurrentCompactRevision(WatchMessage.Compacted compacted) {
    long now = Math.max(compacted.compactRevision(), compactRevision.getAsLong());
    return new WatchMessage.Compacted(compacted.watchId(), now, compacted.revision());
  }

  /**
   * Returns whether an unsynced watcher should stop reading history (become a victim) because too
   * much is queued; if so, {@code onDrained} is called later. A watcher with nothing queued is
   * stopped only by the memory limit for all streams.
   */
  public synchronized boolean applyBackpressure(WatcherQueue queue) {
    boolean hasOwnBacklog = queue.head != null && lane.bytes() > maxBytes / 2;
    boolean full =
        !closed && !lane.hasNoMessages() && (hasOwnBacklog || !budget.fits(lane.client, 0, 0));
    victimWaiting |= full;
    return full;
  }

  /**
   * Returns whether another watcher has queued only part of a revision, so that this watcher's
   * events would be rejected; if so, {@code onDrained} is called later.
   */
  public synchronized boolean awaitsOtherWatcher(WatcherQueue queue) {
    boolean held = lane.isHeldByOther(queue);
    victimWaiting |= held;
    return held;
  }

  /**
   * Removes superseded events from a watcher's queued batches, if it is behind. Call after queuing
   * a batch for a watcher with the coalesce option.
   */
  public void coalesceBacklog(WatcherQueue queue, WatchLimits limits) {
    synchronized (this) {
      if (closed || !queue.needsCoalescing(limits)) {
        return;
      }
      lane.coalesceBacklog(queue, Math.min(limits.maxBatchBytes(), limits.fragmentBytes()));
    }
    budget.notifyWaiters();
  }

  /** Returns whether this queue holds memory for which another stream is waiting. */
  public synchronized boolean delaysWaiter() {
    return lane.bytes() > 0 && budget.delaysWaiter(lane.client);
  }

  /** Returns the revision of a watcher's first queued event, or the maximum if it has none. */
  public synchronized long firstEventRevision(WatcherQueue queue) {
    for (WatcherQueue.Item item = queue.head; item != null; item = item.next) {
      if (item.events > 0 && item.message instanceof WatchMessage.Events batch) {
        return batch.events().get(0).revision();
      }
    }
    return Long.MAX_VALUE;
  }

  /** Returns the number of a watcher's queued events. */
  public synchronized int events(WatcherQueue queue) {
    return queue.events;
  }

  public synchronized int controlMessageCount() {
    return control.size();
  }

  /** Returns the bytes queued, excluding the responses to create and cancel requests. */
  public synchronized long bytes() {
    return lane.bytes();
  }

  /** Discards all queued messages. Messages queued afterwards are ignored. */
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      control.clear();
      lane.clear();
    }
    budget.removeWaiter(client(), onDrained);
    budget.notifyWaiters();
  }

  /**
   * Queues a stream-wide progress notification with the create and cancel responses, which are sent
   * before events. Replaces the last of them if that is also a progress notification.
   */
  @GuardedBy("this")
  private void addProgressToControl(long revision) {
    if (revision == 0) {
      return;
    }
    if (control.peekLast() instanceof WatchMessage.Progress) {
      control.removeLast();
    }
    control.addLast(new WatchMessage.Progress(WatchMessage.ALL_WATCHERS_ID, revision));
  }

  @GuardedBy("this")
  private boolean getAndClearConsumerWaiting() {
    boolean waiting = consumerWaiting;
    consumerWaiting = false;
    return waiting;
  }

  private static long bytesOf(WatchMessage.Events batch) {
    long sum = MESSAGE_OVERHEAD_BYTES;
    for (EncodedEvent event : batch.events()) {
      sum += event.size();
    }
    return sum;
  }
}
