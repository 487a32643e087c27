package io.tidemark.watch.queue;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.queue.WatcherQueue.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The lower-priority lane of a {@link WatchSendQueue}, which holds events, progress notifications
 * and server-side cancellations. It is FIFO per watcher and round-robin between watchers, except
 * that no message overtakes a stream-wide progress notification (a barrier). Its bytes count toward
 * both the stream's limit and the shared {@link SendQueueBudget}.
 *
 * <p>Confined to the dispatcher thread.
 */
final class EventLane {
  /** The batches of a slow client are merged up to this size. */
  private static final long MAX_COALESCED_BYTES = 32 << 10;

  /** etcd's {@code chanBufLen}: with more waiting responses, etcd treats a client as slow. */
  private static final int BACKLOG_RESPONSES = 128;

  /** How long such a backlog must last before a client counts as slow here. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  // How long a client must read nothing to count as stalled, with and without such a backlog.
  private static final long BACKLOG_STALL_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final LongSupplier nanoClock;
  private final long maxBytes;
  private final long maxCoalescedBytes;
  private final SendQueueBudget budget;
  private final Runnable onCapacity;
  private final ProgressBarriers progressBarriers = new ProgressBarriers();

  /** The account that is charged for the queued bytes. Changes only while the lane is empty. */
  ClientAccount owner;

  /** The account whose share applies: the owner, or that of all slow readers. */
  ClientAccount client;

  private long bytes;
  private int events;
  private int responses;

  /** When the queued responses last exceeded {@link #BACKLOG_RESPONSES}. */
  private long backlogSinceNanos;

  /** When the lane was last empty or polled. */
  private long waitingSinceNanos;

  /**
   * The number of watchers with queued messages, among which the last quarter of the stream's byte
   * limit is divided.
   */
  private int nonEmptyQueues;

  /**
   * The watcher whose last sent message was a fragment. Clients require its remaining fragments to
   * follow directly.
   */
  private @Nullable WatcherQueue sendingFragments;

  /**
   * The watcher whose last queued message is a fragment. No other events are queued meanwhile: they
   * could not be sent, and would hold the memory that the next fragment needs.
   */
  private @Nullable WatcherQueue queuingFragments;

  /**
   * The watcher whose large batch did not fit, or null. Other watchers' batches are rejected until
   * it is queued, so that they cannot starve it.
   */
  private @Nullable WatcherQueue reservedFor;

  private long reservedBytes;

  /**
   * Creates an empty lane.
   *
   * @param onCapacity called when a batch that was rejected by the memory limit for all streams may
   *     be retried
   */
  EventLane(WatchSendQueue.Limits limits, Runnable onCapacity) {
    this.onCapacity = onCapacity;
    this.nanoClock = limits.nanoClock();
    this.maxBytes = limits.maxBytes();
    this.maxCoalescedBytes = Math.min(MAX_COALESCED_BYTES, limits.maxBatchBytes());
    this.budget = limits.budget();
    this.owner = limits.defaultClient();
    this.client = owner;
  }

  void moveTo(ClientAccount other) {
    charge(-bytes, -events);
    client = other;
    charge(bytes, events);
  }

  private void charge(long additionalBytes, long additionalEvents) {
    budget.add(client, additionalBytes, additionalEvents);
    if (client != owner) {
      SendQueueBudget.count(owner, additionalBytes, additionalEvents);
    }
  }

  long bytes() {
    return bytes;
  }

  /**
   * Returns whether no watcher's message can be sent now. Stream-wide progress notifications may
   * still be queued.
   */
  boolean hasNoMessages() {
    return responses == 0 || (sendingFragments != null && sendingFragments.head == null);
  }

  /** Returns whether the client has stopped reading. */
  boolean isStalled(long nowNanos) {
    return !hasNoMessages()
        && nowNanos - waitingSinceNanos
            >= (responses > BACKLOG_RESPONSES ? BACKLOG_STALL_NANOS : STALL_NANOS);
  }

  /** Returns whether the client does not keep up. Its revisions are then merged, as in etcd. */
  private boolean isSlow(long nowNanos) {
    return responses > BACKLOG_RESPONSES && nowNanos - backlogSinceNanos >= SLOW_NANOS;
  }

  boolean isHeldByOther(WatcherQueue queue) {
    return queuingFragments != null && queuingFragments != queue;
  }

  /**
   * Returns whether the last message sent was a fragment, so that the rest of its batch must be
   * sent before any other response.
   */
  boolean isSendingFragments() {
    return sendingFragments != null;
  }

  /**
   * Returns whether a batch may be queued now. After rejecting a large or incomplete batch, rejects
   * those of other watchers until this watcher's is queued.
   *
   * @param incomplete whether the batch ends with a fragment whose continuation is offered later
   * @param consumerWaiting whether the transport's last poll returned null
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
    if (incomplete && queuingFragments == null && responses > 0) {
      // Wait until all queued messages are sent, because nothing else can be sent between this
      // fragment and the last one.
      reservedFor = queue;
      reservedBytes = maxBytes;
      return false;
    }
    if (fits(queue, batchBytes, additionalEvents, consumerWaiting)) {
      return true;
    }
    // A small batch fits once the queue has drained. For a large one, block the other watchers, or
    // they would keep refilling the queue and starve it.
    reservedFor = batchBytes > maxBytes / 4 ? queue : null;
    reservedBytes = batchBytes;
    return false;
  }

  /** Returns whether enough queued bytes have been sent for blocked watchers (victims) to retry. */
  boolean hasDrained() {
    return hasNoMessages()
        || (reservedFor == null
            ? bytes <= maxBytes / 2
            : bytes + reservedBytes <= maxBytes / 4 * 3);
  }

  private boolean fits(
      WatcherQueue queue, long batchBytes, int additionalEvents, boolean consumerWaiting) {
    if (hasNoMessages()) {
      // With nothing queued, even a batch above every limit must be accepted eventually, so it may
      // exceed the memory limit for all streams while the transport is waiting. A small batch is
      // sent at once; a larger one may stay queued, so it needs the budget's approval.
      return budget.fits(client, batchBytes, additionalEvents)
          || (consumerWaiting
              && (batchBytes <= WatchLimits.SMALL_BATCH_BYTES
                  || budget.fitsReserve(client, batchBytes, additionalEvents)
                  || budget.tryOvercommit(client, onCapacity)));
    }
    if (bytes + batchBytes > maxBytes || !budget.fits(client, batchBytes, additionalEvents)) {
      return false;
    }
    // The last quarter of the byte limit is divided equally among the watchers with queued
    // messages, so that a busy watcher cannot starve the others.
    long fairShare = maxBytes / 4 / Math.max(1, nonEmptyQueues);
    return bytes + batchBytes <= maxBytes / 4 * 3 || queue.bytes + batchBytes <= fairShare;
  }

  void append(WatcherQueue queue, WatchMessage message) {
    if (hasNoMessages()) {
      waitingSinceNanos = nanoClock.getAsLong();
    }
    if (reservedFor == queue) {
      // Unblock the other watchers: the awaited batch has arrived, or its watcher has ended.
      reservedFor = null;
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
    Item item = new Item(message, open);
    if (queue.add(item)) {
      if (queue == sendingFragments) {
        open.roundRobin.addFirst(queue);
      } else {
        open.roundRobin.addLast(queue);
      }
    }
    open.items++;
    if (responses <= BACKLOG_RESPONSES && responses + item.responses > BACKLOG_RESPONSES) {
      backlogSinceNanos = nanoClock.getAsLong();
    }
    responses += item.responses;
    bytes += item.bytes;
    events += item.events;
    charge(item.bytes, item.events);
  }

  /** Queues stream-wide progress notifications after all queued messages. */
  void addBarrier(long revision, int count) {
    progressBarriers.add(revision, count);
  }

  boolean isEmpty() {
    return responses == 0 && progressBarriers.isEmpty();
  }

  /** Removes all stream-wide progress notifications, and returns their number. */
  int dropBarriers() {
    return progressBarriers.drop();
  }

  /**
   * Replaces the watcher's last queued message if that is also a progress notification, and returns
   * whether it did.
   */
  boolean replaceProgress(WatcherQueue queue, WatchMessage.Progress message) {
    Item last = queue.tail;
    // Do not replace a notification that precedes a stream-wide one: the client would see the
    // higher revision first, and progress would appear to go backwards.
    if (last == null
        || last.laneSegment != progressBarriers.openSegment()
        || !(last.message instanceof WatchMessage.Progress)) {
      return false;
    }
    last.message = message;
    return true;
  }

  /**
   * Dequeues the next message, or returns null if there is none or {@code hasCapacity} rejects its
   * size.
   */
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
        if (first.progressCount == 0) {
          progressBarriers.removeFirst();
          continue;
        }
        if (!hasCapacity.test(WatchSendQueue.MESSAGE_OVERHEAD_BYTES)) {
          return null;
        }
        first.progressCount--;
        return new WatchMessage.Progress(WatchMessage.ALL_WATCHERS_ID, first.progressRevision);
      }
      Item item = queue.headIn(first);
      if (item == null) {
        // The watcher was canceled and its messages were discarded.
        first.roundRobin.removeFirst();
        continue;
      }
      waitingSinceNanos = nanoClock.getAsLong();
      boolean coalesce =
          isSlow(waitingSinceNanos)
              && sendingFragments == null
              && item.message instanceof WatchMessage.Events batch
              && !batch.fragment();
      if (coalesce
          && hasCapacity.test(Math.max(item.bytes, Math.min(queue.bytes, maxCoalescedBytes)))) {
        return take(first, queue, item, true);
      }
      return hasCapacity.test(item.responseBytes()) ? take(first, queue, item, false) : null;
    }
  }

  private WatchMessage take(
      LaneSegment laneSegment, WatcherQueue queue, Item item, boolean coalesce) {
    remove(queue, item);
    sendingFragments = isFragment(item.message) ? queue : null;
    long takenBytes = item.bytes;
    WatchMessage message = item.message;
    Item next = queue.headIn(laneSegment);
    if (coalesce) {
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

  static boolean isFragment(WatchMessage message) {
    return message instanceof WatchMessage.Events batch && batch.fragment();
  }

  /**
   * Returns whether an item is an unfragmented batch that is small enough to coalesce with the
   * bytes already taken.
   */
  private boolean canCoalesce(@Nullable Item item, long takenBytes) {
    return item != null
        && takenBytes + item.bytes <= maxCoalescedBytes
        && item.message instanceof WatchMessage.Events batch
        && !batch.fragment();
  }

  /** Removes superseded events of one watcher; see {@link WatcherQueue#coalesce}. */
  void coalesceBacklog(WatcherQueue queue, long maxResponseBytes) {
    long bytesBefore = queue.bytes;
    int eventsBefore = queue.events;
    responses -= queue.coalesce(maxResponseBytes, sendingFragments == queue);
    bytes += queue.bytes - bytesBefore;
    events += queue.events - eventsBefore;
    charge(queue.bytes - bytesBefore, queue.events - eventsBefore);
  }

  /** Discards the queued messages of one watcher. */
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
    queue.events = 0;
  }

  /** Discards all queued messages and barriers. */
  void clear() {
    charge(-bytes, -events);
    bytes = 0;
    events = 0;
    responses = 0;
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
    responses -= item.responses;
    bytes -= item.bytes;
    events -= item.events;
    charge(-item.bytes, -item.events);
  }
}
