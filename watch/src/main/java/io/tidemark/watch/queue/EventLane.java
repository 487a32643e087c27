package io.tidemark.watch.queue;

import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.queue.WatcherQueue.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What is queued for one stream behind its control messages: first in first out for each watcher,
 * watchers in turns, cut by barriers. Counts its bytes here and for the whole server.
 *
 * <p>Thread: guarded by the lock of the {@link WatchSendQueue}.
 */
final class EventLane {
  /** Lists up to this size together go out as one: a message costs more than an event. */
  private static final long MAX_COALESCED_BYTES = 32 << 10;

  private final long maxBytes;
  private final long maxCoalescedBytes;
  private final SendQueueBudget budget;
  private final Runnable onCapacity;
  private final ProgressBarriers progressBarriers = new ProgressBarriers();
  private long bytes;
  private int events;
  private int items;

  /** Queues that hold something, to know each one's fair share. */
  private int nonEmptyQueues;

  /**
   * The watcher whose last sent message was a fragment; clients require the rest to follow next.
   */
  private @Nullable WatcherQueue sendingFragments;

  /**
   * The watcher whose last queued message is a fragment. No other events are queued meanwhile: they
   * could not be sent, and would hold the memory that the next fragment needs.
   */
  private @Nullable WatcherQueue queuingFragments;

  /** The watcher whose large list was refused: it is the next to be queued, whoever comes first. */
  private @Nullable WatcherQueue reservedFor;

  private long reservedBytes;

  /**
   * An empty lane.
   *
   * @param onCapacity called when the server may lend again what it has refused
   */
  EventLane(WatchSendQueue.Limits limits, Runnable onCapacity) {
    this.onCapacity = onCapacity;
    this.maxBytes = limits.maxBytes();
    this.maxCoalescedBytes = Math.min(MAX_COALESCED_BYTES, limits.maxBatchBytes());
    this.budget = limits.budget();
  }

  long bytes() {
    return bytes;
  }

  /** No message that the consumer could take; there may be barriers. */
  boolean hasNoMessages() {
    return items == 0 || (sendingFragments != null && sendingFragments.head == null);
  }

  boolean isHeldByOther(WatcherQueue queue) {
    return queuingFragments != null && queuingFragments != queue;
  }

  /** The next message has to come from here. */
  boolean isSendingFragments() {
    return sendingFragments != null;
  }

  /**
   * Whether a list may be queued now.
   *
   * @param incomplete whether the list ends with a fragment, whose rest is offered later
   * @param consumerWaiting whether the stream's owner has found nothing to take
   */
  boolean admits(
      WatcherQueue queue,
      long batchBytes,
      int additionalEvents,
      boolean incomplete,
      boolean consumerWaiting) {
    if (isHeldByOther(queue) || (reservedFor != null && reservedFor != queue)) {
      return false;
    }
    if (incomplete && queuingFragments == null && items > 0) {
      reservedFor = queue; // The first fragment waits for an empty lane.
      reservedBytes = maxBytes;
      return false;
    }
    if (fits(queue, batchBytes, additionalEvents, consumerWaiting)) {
      return true;
    }
    // A smaller one finds room once the queue has drained; a large one only if others stay out.
    reservedFor = batchBytes > maxBytes / 4 ? queue : null;
    reservedBytes = batchBytes;
    return false;
  }

  /** Whether those that were refused may try again. */
  boolean hasDrained() {
    return hasNoMessages()
        || (reservedFor == null
            ? bytes <= maxBytes / 2
            : bytes + reservedBytes <= maxBytes / 4 * 3);
  }

  private boolean fits(
      WatcherQueue queue, long batchBytes, int additionalEvents, boolean consumerWaiting) {
    if (hasNoMessages()) {
      // A list larger than every bound must pass some time: into a full server when it's read.
      // An owner takes a tiny one at once, but may have to leave any other here.
      return budget.fits(batchBytes, additionalEvents)
          || (consumerWaiting
              && (batchBytes <= WatchLimits.SMALL_BATCH_BYTES || budget.tryOvercommit(onCapacity)));
    }
    if (bytes + batchBytes > maxBytes || !budget.fits(batchBytes, additionalEvents)) {
      return false;
    }
    // The last quarter is kept for watchers with little queued: a heavy one can't push them out.
    long fairShare = maxBytes / 4 / Math.max(1, nonEmptyQueues);
    return bytes + batchBytes <= maxBytes / 4 * 3 || queue.bytes + batchBytes <= fairShare;
  }

  void append(WatcherQueue queue, WatchMessage message, long size, int count) {
    if (reservedFor == queue) {
      reservedFor = null; // it has its list, or its end
    }
    LaneSegment open = progressBarriers.openSegment();
    if (queue.head == null) {
      nonEmptyQueues++;
    }
    if (isFragment(message)) {
      queuingFragments = queue;
    } else if (queuingFragments == queue) {
      queuingFragments = null;
    }
    if (queue.add(new Item(message, size, count, open))) {
      if (queue == sendingFragments) {
        open.roundRobin.addFirst(queue);
      } else {
        open.roundRobin.addLast(queue);
      }
    }
    open.items++;
    items++;
    bytes += size;
    events += count;
    budget.add(size, count);
  }

  /** Takes the place of the watcher's last message if that is progress as well. */
  boolean replaceProgress(WatcherQueue queue, WatchMessage.Progress message) {
    Item last = queue.tail;
    // One ahead of a barrier stays: a newer revision there would make the barrier's go back.
    if (last == null
        || last.laneSegment != progressBarriers.openSegment()
        || !(last.message instanceof WatchMessage.Progress)) {
      return false;
    }
    last.message = message;
    return true;
  }

  /** Puts progress for the whole stream behind everything; false when nothing is here. */
  boolean addBarrier(long revision) {
    if (items == 0 && progressBarriers.isEmpty()) {
      return false;
    }
    progressBarriers.add(revision);
    return true;
  }

  /**
   * Takes away all progress for the whole stream; the revision of what nothing is ahead of, or 0.
   */
  long flushOrDropBarriers() {
    return progressBarriers.flushOrDrop();
  }

  /** The next message, or null when there is none or {@code hasCapacity} refuses its bytes. */
  @Nullable WatchMessage next(LongPredicate hasCapacity) {
    if (sendingFragments != null && sendingFragments.head == null) {
      return null; // The next fragment is still being read.
    }
    while (true) {
      LaneSegment first = progressBarriers.firstSegment();
      WatcherQueue queue = first.roundRobin.peekFirst();
      if (queue == null) {
        if (!first.closed) {
          return null;
        }
        long revision = progressBarriers.removeFirst();
        if (revision > 0) {
          return new WatchMessage.Progress(WatchMessage.ALL_WATCHERS_ID, revision);
        }
        continue;
      }
      Item item = queue.headIn(first);
      if (item == null) {
        first.roundRobin.removeFirst(); // purged
        continue;
      }
      boolean coalesce =
          sendingFragments == null && canCoalesce(item, 0) && canCoalesce(item.next, item.bytes);
      if (coalesce && hasCapacity.test(maxCoalescedBytes)) {
        return take(first, queue, item, true);
      }
      return hasCapacity.test(item.bytes) ? take(first, queue, item, false) : null;
    }
  }

  private WatchMessage take(
      LaneSegment laneSegment, WatcherQueue queue, Item item, boolean coalesce) {
    remove(queue, item);
    sendingFragments = isFragment(item.message) ? queue : null;
    long takenBytes = item.bytes;
    WatchMessage message = item.message;
    Item next = queue.headIn(laneSegment);
    if (coalesce && canCoalesce(next, takenBytes)) {
      List<WatchMessage.Events> batches = new ArrayList<>();
      batches.add((WatchMessage.Events) message);
      while (next != null && canCoalesce(next, takenBytes)) {
        remove(queue, next);
        takenBytes += next.bytes;
        batches.add((WatchMessage.Events) next.message);
        next = queue.headIn(laneSegment);
      }
      message = WatchMessage.Events.coalesce(batches);
    }
    laneSegment.onMessageSent(queue, takenBytes, sendingFragments == null);
    return message;
  }

  private static boolean isFragment(WatchMessage message) {
    return message instanceof WatchMessage.Events batch && batch.fragment();
  }

  /** Whether an item is a whole list and small enough to go out with what is taken already. */
  private boolean canCoalesce(@Nullable Item item, long takenBytes) {
    return item != null
        && takenBytes + item.bytes <= maxCoalescedBytes
        && item.message instanceof WatchMessage.Events batch
        && !batch.fragment();
  }

  /** Forgets what one watcher has queued. */
  void purge(WatcherQueue queue) {
    if (reservedFor == queue) {
      reservedFor = null;
    }
    if (sendingFragments == queue) {
      sendingFragments = null;
    }
    if (queuingFragments == queue) {
      queuingFragments = null;
    }
    if (queue.head == null) {
      return;
    }
    nonEmptyQueues--;
    for (Item item = queue.head; item != null; item = item.next) {
      release(item);
    }
    queue.head = null;
    queue.tail = null;
    queue.bytes = 0;
  }

  /** Forgets everything. */
  void clear() {
    budget.add(-bytes, -events);
    bytes = 0;
    events = 0;
    items = 0;
    sendingFragments = null;
    queuingFragments = null;
    progressBarriers.clear();
  }

  private void remove(WatcherQueue queue, Item item) {
    queue.removeHead();
    if (queue.head == null) {
      nonEmptyQueues--;
    }
    release(item);
  }

  private void release(Item item) {
    item.laneSegment.items--;
    items--;
    bytes -= item.bytes;
    events -= item.events;
    budget.add(-item.bytes, -item.events);
  }
}
