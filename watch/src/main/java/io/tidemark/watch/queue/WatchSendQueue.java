package io.tidemark.watch.queue;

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
 * <p>Confined to the dispatcher thread.
 */
public final class WatchSendQueue {
  /** The heap overhead of a queued message, excluding its events. */
  public static final long MESSAGE_OVERHEAD_BYTES = 96;

  /** The most requests of a stream whose responses may be outstanding. */
  public static final int MAX_UNSENT_REPLIES = 1024;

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
      ClientAccount defaultClient,
      LongSupplier nanoClock) {}

  private final long maxBytes;
  private final SendQueueBudget budget;
  private final LongSupplier compactRevision;
  private final Runnable onOutbound;
  private final Runnable onDrained;

  private final ArrayDeque<WatchMessage> control = new ArrayDeque<>(4);

  private final EventLane lane;

  /**
   * Whether the last poll returned null, so that the transport is waiting for {@code onOutbound}.
   */
  private boolean consumerWaiting = true;

  /**
   * Whether a watcher is blocked by backpressure, so that {@code onDrained} must be called when
   * there is capacity again.
   */
  private boolean victimWaiting;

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
  public void setClient(ClientAccount client) {
    lane.owner = client;
    lane.client = client;
  }

  /** Moves this queue into or out of the share of the slow readers. */
  public void setSlowReader(boolean slow) {
    ClientAccount client = slow ? budget.slowReaders : lane.owner;
    if (client != lane.client && !closed) {
      budget.removeWaiter(lane.client, onDrained);
      lane.moveTo(client);
      budget.notifyWaiters();
      onDrained.run();
    }
  }

  /** Returns the account whose share of the budget this queue uses. */
  public ClientAccount sharingClient() {
    return lane.client;
  }

  /** Records that the transport will not take the next message at once. */
  public void onUnwritable() {
    consumerWaiting = false;
  }

  /** Queues the response to a request ahead of all queued events. */
  public void enqueueControl(WatchMessage message) {
    if (!closed) {
      control.add(message);
      wakeConsumer();
    }
  }

  /** Discards the watcher's queued messages and queues its canceled response. */
  public void enqueueCanceled(WatchMessage message, @Nullable WatcherQueue queue) {
    if (queue != null && !closed) {
      lane.purge(queue);
    }
    enqueueControl(message);
    budget.notifyWaiters();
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
    if (closed) {
      return true;
    }
    boolean incomplete = fragments.get(fragments.size() - 1).fragment();
    if (!lane.admits(queue, batchBytes, batchEvents, incomplete, consumerWaiting)) {
      victimWaiting = true;
      return false;
    }
    for (WatchMessage.Events fragment : fragments) {
      lane.append(queue, fragment);
    }
    wakeConsumer();
    return true;
  }

  /** Queues a watcher's final message after its events, even if the queue is full. */
  public void enqueueTerminal(WatcherQueue queue, WatchMessage message) {
    if (closed) {
      return;
    }
    lane.append(queue, message);
    wakeConsumer();
  }

  /**
   * Queues a progress notification for one watcher after its events, or drops it if the queue is
   * full.
   */
  public void enqueueProgress(WatcherQueue queue, long revision) {
    WatchMessage.Progress message = new WatchMessage.Progress(queue.watchId, revision);
    if (closed) {
      return;
    }
    if (lane.replaceProgress(queue, message)) {
      return;
    }
    if (!lane.hasNoMessages() && lane.bytes() + MESSAGE_OVERHEAD_BYTES > maxBytes) {
      return;
    }
    lane.append(queue, message);
    wakeConsumer();
  }

  /** Queues {@code count} stream-wide progress notifications after all queued messages. */
  public void enqueueProgressAll(long revision, int count) {
    if (count == 1 && lane.isEmpty()) {
      enqueueControl(new WatchMessage.Progress(WatchMessage.ALL_WATCHERS_ID, revision));
    } else if (!closed) {
      lane.addBarrier(revision, count);
      wakeConsumer();
    }
  }

  /**
   * Removes the stream-wide progress notifications that a created response would overtake, and
   * returns their number. The client would apply them to the new watcher too.
   */
  public int dropProgressAll() {
    return lane.dropBarriers();
  }

  /** Returns whether the client has stopped reading. */
  public boolean isStalled(long nowNanos) {
    return lane.isStalled(nowNanos);
  }

  /** Dequeues the next message to send, or returns null if none is available. */
  public @Nullable WatchMessage poll(LongPredicate hasCapacity) {
    WatchMessage message = null;
    if (lane.isSendingFragments() || control.isEmpty()) {
      message = lane.next(hasCapacity);
    } else if (hasCapacity.test(MESSAGE_OVERHEAD_BYTES)) {
      message = control.poll();
    }
    consumerWaiting = message == null;
    if (victimWaiting && lane.hasDrained()) {
      victimWaiting = false;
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
  public boolean applyBackpressure(WatcherQueue queue) {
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
  public boolean awaitsOtherWatcher(WatcherQueue queue) {
    boolean held = lane.isHeldByOther(queue);
    victimWaiting |= held;
    return held;
  }

  /**
   * Removes superseded events from a watcher's queued batches, if it is behind. Call after queuing
   * a batch for a watcher with the coalesce option.
   */
  public void coalesceBacklog(WatcherQueue queue, WatchLimits limits) {
    if (closed || !queue.needsCoalescing(limits)) {
      return;
    }
    lane.coalesceBacklog(queue, Math.min(limits.maxBatchBytes(), limits.fragmentBytes()));
    budget.notifyWaiters();
  }

  /** Returns whether this queue holds memory for which another stream is waiting. */
  public boolean delaysWaiter() {
    return lane.bytes() > 0 && budget.delaysWaiter(lane.client);
  }

  /** Returns the revision of a watcher's first queued event, or the maximum if it has none. */
  public long firstEventRevision(WatcherQueue queue) {
    for (WatcherQueue.Item item = queue.head; item != null; item = item.next) {
      if (item.events > 0 && item.message instanceof WatchMessage.Events batch) {
        return batch.events().get(0).revision();
      }
    }
    return Long.MAX_VALUE;
  }

  /** Returns the number of a watcher's queued events. */
  public int events(WatcherQueue queue) {
    return queue.events;
  }

  public int controlMessageCount() {
    return control.size();
  }

  /** Returns the bytes queued, excluding the responses to create and cancel requests. */
  public long bytes() {
    return lane.bytes();
  }

  /** Discards all queued messages. Messages queued afterwards are ignored. */
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    control.clear();
    lane.clear();
    budget.removeWaiter(lane.client, onDrained);
    budget.notifyWaiters();
  }

  /** Calls {@code onOutbound} if the transport is waiting for it. */
  public void wakeConsumer() {
    if (consumerWaiting) {
      consumerWaiting = false;
      onOutbound.run();
    }
  }

  static long bytesOf(WatchMessage.Events batch) {
    long sum = MESSAGE_OVERHEAD_BYTES;
    for (EncodedEvent event : batch.events()) {
      sum += event.size();
    }
    return sum;
  }
}
