package io.tidemark.watch.queue;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.queue.WatcherQueue.Item;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The outbound queue of one watch stream, which has two lanes.
 *
 * <p>The <b>control lane</b> (created, rejected and canceled responses) has priority over events.
 * The <b>event lane</b> (events, server-side cancellations and progress notifications) is FIFO per
 * watcher. Watchers are served round-robin in quanta of {@link LaneSegment#QUANTUM_BYTES}, and a
 * stream-wide progress notification is a barrier that no message overtakes. Only the bytes of the
 * event lane count toward the stream's limit and the shared {@link SendQueueBudget}.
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

  /** The batches of a slow client are merged up to this size. */
  private static final long MAX_COALESCED_BYTES = 32 << 10;

  /** etcd's {@code chanBufLen}: with more waiting responses, etcd treats a client as slow. */
  private static final int BACKLOG_RESPONSES = 128;

  /** How long such a backlog must last before a client counts as slow here. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  // How long a client must read nothing to count as stalled, with and without such a backlog.
  private static final long BACKLOG_STALL_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(30);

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
  private final long maxCoalescedBytes;
  private final LongSupplier nanoClock;
  private final SendQueueBudget budget;
  private final LongSupplier compactRevision;
  private final Runnable onOutbound;
  private final Runnable onDrained;

  private final ArrayDeque<WatchMessage> control = new ArrayDeque<>(4);
  private final ProgressBarriers progressBarriers = new ProgressBarriers();

  /** The account that is charged for the queued bytes. Changes only while nothing is queued. */
  private ClientAccount owner;

  /** The account whose share applies: the owner, or that of all slow readers. */
  private ClientAccount client;

  private long bytes;
  private int events;
  private int responses;

  /** When the queued responses last exceeded {@link #BACKLOG_RESPONSES}. */
  private long backlogSinceNanos;

  /** When the event lane was last empty or polled. */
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
    this.maxCoalescedBytes = Math.min(MAX_COALESCED_BYTES, limits.maxBatchBytes());
    this.nanoClock = limits.nanoClock();
    this.owner = limits.defaultClient();
    this.client = owner;
    this.compactRevision = limits.compactRevision();
    this.onOutbound = onOutbound;
    this.onDrained = onDrained;
  }

  /** Sets the client that is charged for this queue. Must be called before anything is queued. */
  public void setClient(ClientAccount account) {
    owner = account;
    client = account;
  }

  /** Moves this queue into or out of the share of the slow readers. */
  public void setSlowReader(boolean slow) {
    ClientAccount account = slow ? budget.slowReaders : owner;
    if (account != client && !closed) {
      budget.removeWaiter(client, onDrained);
      charge(-bytes, -events);
      client = account;
      charge(bytes, events);
      budget.notifyWaiters();
      onDrained.run();
    }
  }

  /** Returns the account whose share of the budget this queue uses. */
  public ClientAccount sharingClient() {
    return client;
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
      purge(queue);
    }
    enqueueControl(message);
    budget.notifyWaiters();
  }

  /** Discards the queued messages of one watcher. */
  private void purge(WatcherQueue queue) {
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
    if (!admits(queue, batchBytes, batchEvents, incomplete)) {
      victimWaiting = true;
      return false;
    }
    for (WatchMessage.Events fragment : fragments) {
      append(queue, fragment);
    }
    wakeConsumer();
    return true;
  }

  /**
   * Returns whether a batch may be queued now. After rejecting a large or incomplete batch, rejects
   * those of other watchers until this watcher's is queued.
   *
   * @param incomplete whether the batch ends with a fragment whose continuation is offered later
   */
  private boolean admits(
      WatcherQueue queue, long batchBytes, int additionalEvents, boolean incomplete) {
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
    if (fits(queue, batchBytes, additionalEvents)) {
      return true;
    }
    // A small batch fits once the queue has drained. For a large one, block the other watchers, or
    // they would keep refilling the queue and starve it.
    reservedFor = batchBytes > maxBytes / 4 ? queue : null;
    reservedBytes = batchBytes;
    return false;
  }

  private boolean fits(WatcherQueue queue, long batchBytes, int additionalEvents) {
    if (hasNoMessages()) {
      // With nothing queued, even a batch above every limit must be accepted eventually, so it may
      // exceed the memory limit for all streams while the transport is waiting. A small batch is
      // sent at once; a larger one may stay queued, so it needs the budget's approval.
      return budget.fits(client, batchBytes, additionalEvents)
          || (consumerWaiting
              && (batchBytes <= WatchLimits.SMALL_BATCH_BYTES
                  || budget.fitsReserve(client, batchBytes, additionalEvents)
                  || budget.tryOvercommit(client, onDrained)));
    }
    if (bytes + batchBytes > maxBytes || !budget.fits(client, batchBytes, additionalEvents)) {
      return false;
    }
    // The last quarter of the byte limit is divided equally among the watchers with queued
    // messages, so that a busy watcher cannot starve the others.
    long fairShare = maxBytes / 4 / Math.max(1, nonEmptyQueues);
    return bytes + batchBytes <= maxBytes / 4 * 3 || queue.bytes + batchBytes <= fairShare;
  }

  private void append(WatcherQueue queue, WatchMessage message) {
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
    Item item = new Item(message, open);
    if (item.isFragment()) {
      queuingFragments = queue;
    } else if (queuingFragments == queue) {
      queuingFragments = null;
    }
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
    addQueued(item.bytes, item.events);
  }

  /** Queues a watcher's final message after its events, even if the queue is full. */
  public void enqueueTerminal(WatcherQueue queue, WatchMessage message) {
    if (closed) {
      return;
    }
    append(queue, message);
    wakeConsumer();
  }

  /**
   * Queues a progress notification for one watcher after its events, or drops it if the queue is
   * full.
   */
  public void enqueueProgress(WatcherQueue queue, long revision) {
    WatchMessage.Progress message = new WatchMessage.Progress(queue.watchId, revision);
    if (closed || replaceProgress(queue, message)) {
      return;
    }
    if (!hasNoMessages() && bytes + MESSAGE_OVERHEAD_BYTES > maxBytes) {
      return;
    }
    append(queue, message);
    wakeConsumer();
  }

  /**
   * Replaces the watcher's last queued message if that is also a progress notification, and returns
   * whether it did.
   */
  private boolean replaceProgress(WatcherQueue queue, WatchMessage.Progress message) {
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

  /** Queues {@code count} stream-wide progress notifications after all queued messages. */
  public void enqueueProgressAll(long revision, int count) {
    if (count == 1 && responses == 0 && progressBarriers.isEmpty()) {
      enqueueControl(new WatchMessage.Progress(WatchMessage.ALL_WATCHERS_ID, revision));
    } else if (!closed) {
      progressBarriers.add(revision, count);
      wakeConsumer();
    }
  }

  /**
   * Removes the stream-wide progress notifications that a created response would overtake, and
   * returns their number. The client would apply them to the new watcher too.
   */
  public int dropProgressAll() {
    return progressBarriers.drop();
  }

  /** Returns whether the client has stopped reading. */
  public boolean isStalled(long nowNanos) {
    return !hasNoMessages()
        && nowNanos - waitingSinceNanos
            >= (responses > BACKLOG_RESPONSES ? BACKLOG_STALL_NANOS : STALL_NANOS);
  }

  /** Returns whether the client does not keep up. Its revisions are then merged, as in etcd. */
  private boolean isSlow(long nowNanos) {
    return responses > BACKLOG_RESPONSES && nowNanos - backlogSinceNanos >= SLOW_NANOS;
  }

  /** Dequeues the next message to send, or returns null if none is available. */
  public @Nullable WatchMessage poll(LongPredicate hasCapacity) {
    WatchMessage message = null;
    if (sendingFragments != null || control.isEmpty()) {
      message = pollEventLane(hasCapacity);
    } else if (hasCapacity.test(MESSAGE_OVERHEAD_BYTES)) {
      message = control.poll();
    }
    consumerWaiting = message == null;
    if (victimWaiting && hasDrained()) {
      victimWaiting = false;
      onDrained.run();
    }
    budget.notifyWaiters();
    return message instanceof WatchMessage.Compacted compacted
        ? withCurrentCompactRevision(compacted)
        : message;
  }

  /**
   * Dequeues the next message of the event lane, or returns null if there is none or {@code
   * hasCapacity} rejects its size.
   */
  private @Nullable WatchMessage pollEventLane(LongPredicate hasCapacity) {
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
        if (!hasCapacity.test(MESSAGE_OVERHEAD_BYTES)) {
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
    sendingFragments = item.isFragment() ? queue : null;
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

  /** Returns whether enough queued bytes have been sent for blocked watchers (victims) to retry. */
  private boolean hasDrained() {
    return hasNoMessages()
        || (reservedFor == null
            ? bytes <= maxBytes / 2
            : bytes + reservedBytes <= maxBytes / 4 * 3);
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
    boolean hasOwnBacklog = queue.head != null && bytes > maxBytes / 2;
    boolean full = !closed && !hasNoMessages() && (hasOwnBacklog || !budget.fits(client, 0, 0));
    victimWaiting |= full;
    return full;
  }

  /**
   * Returns whether another watcher has queued only part of a revision, so that this watcher's
   * events would be rejected; if so, {@code onDrained} is called later.
   */
  public boolean awaitsOtherWatcher(WatcherQueue queue) {
    boolean held = isHeldByOther(queue);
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
    long maxResponseBytes = Math.min(limits.maxBatchBytes(), limits.fragmentBytes());
    long bytesBefore = queue.bytes;
    int eventsBefore = queue.events;
    responses -= queue.coalesce(maxResponseBytes, sendingFragments == queue);
    addQueued(queue.bytes - bytesBefore, queue.events - eventsBefore);
    budget.notifyWaiters();
  }

  /** Returns whether this queue holds memory for which another stream is waiting. */
  public boolean delaysWaiter() {
    return bytes > 0 && budget.delaysWaiter(client);
  }

  public int controlMessageCount() {
    return control.size();
  }

  /** Returns the bytes queued, excluding the responses to create and cancel requests. */
  public long bytes() {
    return bytes;
  }

  /** Discards all queued messages. Messages queued afterwards are ignored. */
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    control.clear();
    addQueued(-bytes, -events);
    responses = 0;
    sendingFragments = null;
    queuingFragments = null;
    progressBarriers.clear();
    budget.removeWaiter(client, onDrained);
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

  /**
   * Returns whether no message of the event lane can be sent now. Stream-wide progress
   * notifications may still be queued.
   */
  private boolean hasNoMessages() {
    return responses == 0 || (sendingFragments != null && sendingFragments.head == null);
  }

  private boolean isHeldByOther(WatcherQueue queue) {
    return queuingFragments != null && queuingFragments != queue;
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
    addQueued(-item.bytes, -item.events);
  }

  private void addQueued(long additionalBytes, int additionalEvents) {
    bytes += additionalBytes;
    events += additionalEvents;
    charge(additionalBytes, additionalEvents);
  }

  private void charge(long additionalBytes, long additionalEvents) {
    budget.add(client, additionalBytes, additionalEvents);
    if (client != owner) {
      SendQueueBudget.count(owner, additionalBytes, additionalEvents);
    }
  }
}
