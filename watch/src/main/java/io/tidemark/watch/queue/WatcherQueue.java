package io.tidemark.watch.queue;

import io.tidemark.watch.model.WatchMessage;
import org.jspecify.annotations.Nullable;

/**
 * The FIFO queue of one watcher's outbound messages.
 *
 * <p>Only the stream's {@link WatchSendQueue} accesses its contents, under its lock.
 */
public final class WatcherQueue {
  /** One queued message, which may be a fragment. */
  static final class Item {
    WatchMessage message;
    final long bytes;
    final int events;
    final LaneSegment laneSegment;
    @Nullable Item next;

    Item(WatchMessage message, long bytes, int events, LaneSegment laneSegment) {
      this.message = message;
      this.bytes = bytes;
      this.events = events;
      this.laneSegment = laneSegment;
    }
  }

  final long watchId;
  @Nullable Item head;
  @Nullable Item tail;
  long bytes;
  int events;

  /** The bytes sent since this watcher's round-robin turn began. */
  long sentBytes;

  public WatcherQueue(long watchId) {
    this.watchId = watchId;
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
    if (head == null) {
      tail = null;
    }
  }
}
