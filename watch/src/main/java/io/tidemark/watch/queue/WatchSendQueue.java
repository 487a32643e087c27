package io.tidemark.watch.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Everything queued for one stream, in two lanes.
 *
 * <p>The <b>control lane</b> (created, refused, canceled) is never stuck behind events. The
 * <b>event lane</b> (events, compaction cancels, progress) is first in first out for each watcher;
 * watchers take turns of {@link LaneSegment#QUANTUM_BYTES}, and a progress message for the whole
 * stream is a barrier that nobody passes.
 *
 * <p>Full policy: {@link #offer} refuses and the watcher waits at its cursor; the drained callback
 * tells when there is room again. Messages without events are small and bounded in number and are
 * always taken.
 *
 * <p>Thread: the dispatcher fills, the transport polls, under one lock that is held over no I/O and
 * no callback but the transport's word on whether it has room.
 */
public final class WatchSendQueue {
  /** Heap cost of a queued message beside its events. */
  public static final long MESSAGE_OVERHEAD_BYTES = 96;

  /**
   * What an outbox keeps to.
   *
   * @param maxBytes bytes queued for this stream
   * @param maxBatchBytes bytes of lists that are put together into one
   * @param budget bytes queued for all streams
   * @param compactRevision the store's compact revision of the moment
   */
  public record Limits(
      long maxBytes, long maxBatchBytes, SendQueueBudget budget, LongSupplier compactRevision) {}

  private final long maxBytes;
  private final SendQueueBudget budget;
  private final LongSupplier compactRevision;
  private final Runnable onOutbound;
  private final Runnable onDrained;

  @GuardedBy("this")
  private final ArrayDeque<WatchMessage> control = new ArrayDeque<>(4);

  @GuardedBy("this")
  private final EventLane lane;

  /** The last poll found nothing, so that the owner waits to be called. */
  @GuardedBy("this")
  private boolean consumerWaiting = true;

  /** A watcher waits until the queue has drained. */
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

  /** Puts a created message before everything that is queued as events. */
  public void enqueueCreated(WatchMessage message) {
    // A progress message for the whole stream would be taken to speak for the new watcher as well,
    // of which it knows nothing: it either still goes ahead of the created message or is dropped
    // (an unanswered request is asked again).
    addControlMessage(message, true, null);
  }

  /** A control message that concerns no watcher. */
  public void enqueueControl(WatchMessage message) {
    addControlMessage(message, false, null);
  }

  /** Forgets what the watcher has queued and confirms its end. */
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
   * Queues one list for a watcher, in several pieces when it is split. If the last piece is a
   * fragment too, the queue accepts no events of other watchers until the rest has been offered.
   *
   * @return false when the queue is full; nothing was queued, and the drained callback comes once
   *     it has drained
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

  /** Queues the end of a watcher behind its events, whatever the queue's size. */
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

  /** Queues a watcher's own progress behind its events; a full queue drops it. */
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

  /** Queues progress for the whole stream behind everything that is queued now. */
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

  /** Takes the next message to write, or null when there is none now. */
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

  /** The compact revision of the moment of sending: it may have risen while the message waited. */
  private WatchMessage withCurrentCompactRevision(WatchMessage.Compacted compacted) {
    long now = Math.max(compacted.compactRevision(), compactRevision.getAsLong());
    return new WatchMessage.Compacted(compacted.watchId(), now, compacted.revision());
  }

  /**
   * Whether a watcher that has more to read should wait first; if so, the drained callback comes.
   * One with nothing queued may go on: its siblings' backlog isn't its own.
   */
  public synchronized boolean applyBackpressure(WatcherQueue queue) {
    boolean hasOwnBacklog = queue.head != null && lane.bytes() > maxBytes / 2;
    boolean full = !closed && !lane.hasNoMessages() && (hasOwnBacklog || !budget.fits(0, 0));
    victimWaiting |= full;
    return full;
  }

  /**
   * Whether another watcher has queued only part of a revision, so that this one would be rejected;
   * if so, the drained callback comes.
   */
  public synchronized boolean awaitsOtherWatcher(WatcherQueue queue) {
    boolean held = lane.isHeldByOther(queue);
    victimWaiting |= held;
    return held;
  }

  public synchronized int controlMessageCount() {
    return control.size();
  }

  /** Bytes queued for this stream. */
  public synchronized long bytes() {
    return lane.bytes();
  }

  /** Forgets everything at once; later messages are ignored. */
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      control.clear();
      lane.clear();
    }
    budget.removeWaiter(onDrained);
    budget.notifyWaiters();
  }

  /** Progress with nothing ahead of it; it replaces one that nothing follows. */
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
