package io.tidemark.watch.queue;

import io.tidemark.watch.model.WatchMessage;
import org.jspecify.annotations.Nullable;

/**
 * What one watcher has queued on its stream, oldest first.
 *
 * <p>Thread: guarded by the lock of the stream's {@link WatchSendQueue}, which alone touches it.
 */
public final class WatcherQueue {
  /** One message, or one piece of a split list. */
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

  /** Bytes sent since the queue last got its turn. */
  long sentBytes;

  public WatcherQueue(long watchId) {
    this.watchId = watchId;
  }

  /** Appends, and says whether this was the first item of its segment. */
  boolean add(Item item) {
    Item last = tail;
    tail = item;
    bytes += item.bytes;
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
    if (head == null) {
      tail = null;
    }
  }
}
