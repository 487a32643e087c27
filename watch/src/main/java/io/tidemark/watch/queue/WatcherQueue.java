package io.tidemark.watch.queue;

import io.tidemark.watch.index.NewestEvents;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The FIFO queue of one watcher's outbound messages.
 *
 * <p>Only the stream's {@link WatchSendQueue} modifies it.
 */
public final class WatcherQueue {
  /** One queued message, which may be a fragment. */
  static final class Item {
    WatchMessage message;
    final long bytes;
    final int events;
    final int responses;
    final LaneSegment laneSegment;
    @Nullable Item next;

    Item(WatchMessage message, LaneSegment laneSegment) {
      this.message = message;
      this.laneSegment = laneSegment;
      if (message instanceof WatchMessage.Events batch) {
        this.bytes = WatchSendQueue.bytesOf(batch);
        this.events = batch.events().size();
        this.responses = batch.perRevision() ? revisions(batch.events()) : 1;
      } else {
        this.bytes = WatchSendQueue.MESSAGE_OVERHEAD_BYTES;
        this.events = 0;
        this.responses = 1;
      }
    }

    private static int revisions(List<EncodedEvent> events) {
      int revisions = 1;
      for (int i = 1; i < events.size(); i++) {
        revisions += events.get(i).revision() == events.get(i - 1).revision() ? 0 : 1;
      }
      return revisions;
    }

    /** Returns the bytes of its responses, each of which has a header. */
    long responseBytes() {
      return bytes + (responses - 1) * WatchSendQueue.MESSAGE_OVERHEAD_BYTES;
    }

    boolean isFragment() {
      return message instanceof WatchMessage.Events batch && batch.fragment();
    }
  }

  final long watchId;
  @Nullable Item head;
  @Nullable Item tail;
  long bytes;
  int events;

  /** The bytes sent since this watcher's round-robin turn began. */
  long sentBytes;

  /** The queued bytes that {@link #coalesce} has already processed. */
  private long coalescedBytes;

  public WatcherQueue(long watchId) {
    this.watchId = watchId;
  }

  /** Returns the revision of the first queued event, or the maximum if there is none. */
  public long firstEventRevision() {
    for (Item item = head; item != null; item = item.next) {
      if (item.events > 0 && item.message instanceof WatchMessage.Events batch) {
        return batch.events().get(0).revision();
      }
    }
    return Long.MAX_VALUE;
  }

  public int events() {
    return events;
  }

  /**
   * Appends an item. Returns true if it is this watcher's first in its {@link LaneSegment}, in
   * which case the caller must add the watcher to that segment's round-robin.
   */
  boolean add(Item item) {
    Item last = tail;
    tail = item;
    bytes += item.bytes;
    events += item.events;
    if (last == null) {
      head = item;
      return true;
    }
    last.next = item;
    return last.laneSegment != item.laneSegment;
  }

  @Nullable Item headIn(LaneSegment laneSegment) {
    Item first = head;
    return first != null && first.laneSegment == laneSegment ? first : null;
  }

  void removeHead() {
    Item first = head;
    if (first == null) {
      return;
    }
    head = first.next;
    bytes -= first.bytes;
    events -= first.events;
    coalescedBytes = Math.max(0, coalescedBytes - first.bytes);
    if (head == null) {
      tail = null;
    }
  }

  /**
   * Returns whether the last batch is queued behind others and comes from history, or is queued
   * behind a large backlog. The backlog of a synced watcher must double between two calls of {@link
   * #coalesce}, so that the amortized cost of an event is constant.
   */
  boolean needsCoalescing(WatchLimits limits) {
    Item last = tail;
    if (last == null || last == head || !(last.message instanceof WatchMessage.Events batch)) {
      return false;
    }
    boolean behind =
        events - last.events >= limits.maxBatchRevisions()
            || bytes - last.bytes >= limits.chanBufBytes() / 4;
    return batch.publishedNanos() == WatchMessage.Events.FROM_HISTORY
        || (behind && bytes >= 2 * coalescedBytes);
  }

  /**
   * Replaces consecutive batches by one batch with their {@link NewestEvents}, wherever that
   * removes an event. Fragments and progress notifications stay in place, and no event moves past
   * them.
   *
   * @param maxBytes the size beyond which no batch grows
   * @param headFollowsFragment whether the last message that was sent is a fragment of this watcher
   * @return the number by which the responses have decreased
   */
  int coalesce(long maxBytes, boolean headFollowsFragment) {
    List<Item> items = new ArrayList<>();
    for (Item item = head; item != null; item = item.next) {
      items.add(item);
    }
    int responsesBefore = responses(items);
    for (int end = items.size(); end > 0; ) {
      LaneSegment segment = items.get(end - 1).laneSegment;
      NewestEvents newest = new NewestEvents();
      int start = end;
      while (start > 0
          && items.get(start - 1).laneSegment == segment
          && items.get(start - 1).message instanceof WatchMessage.Events batch
          && !batch.fragment()
          && !(start > 1 ? items.get(start - 2).isFragment() : headFollowsFragment)
          && newest.tryPrepend(batch.events(), maxBytes)) {
        start--;
      }
      replaceIfSmaller(items.subList(start, end), newest);
      end = Math.min(start, end - 1);
    }
    tail = null;
    bytes = 0;
    events = 0;
    for (Item item : items) {
      item.next = null;
      add(item);
    }
    coalescedBytes = bytes;
    return responsesBefore - responses(items);
  }

  private static int responses(List<Item> items) {
    return items.stream().mapToInt(item -> item.responses).sum();
  }

  private void replaceIfSmaller(List<Item> batches, NewestEvents newest) {
    List<EncodedEvent> kept = newest.events();
    if (kept.size() == batches.stream().mapToInt(item -> item.events).sum()) {
      return;
    }
    long publishedNanos = ((WatchMessage.Events) batches.get(0).message).publishedNanos();
    Item last = batches.get(batches.size() - 1);
    last.laneSegment.items -= batches.size() - 1;
    batches.clear();
    batches.add(
        new Item(
            new WatchMessage.Events(
                watchId, last.message.revision(), kept, false, publishedNanos, false),
            last.laneSegment));
  }
}
