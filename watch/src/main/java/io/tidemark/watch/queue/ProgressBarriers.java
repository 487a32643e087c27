package io.tidemark.watch.queue;

import java.util.ArrayDeque;

/**
 * Keeps stream-wide progress notifications in order with a stream's other messages. Each
 * notification is a barrier: it ends a segment of queued messages, all of which are sent before it.
 * New messages go to the last segment, which has no barrier yet.
 *
 * <p>Guarded by the lock of the owning {@link WatchSendQueue}.
 */
final class ProgressBarriers {
  private final ArrayDeque<LaneSegment> segments = new ArrayDeque<>(2);

  ProgressBarriers() {
    segments.add(new LaneSegment());
  }

  /**
   * Returns the segment for new messages, which follows all queued stream-wide progress
   * notifications.
   */
  LaneSegment openSegment() {
    return segments.getLast();
  }

  /** Returns the oldest segment, whose messages are sent next. */
  LaneSegment firstSegment() {
    return segments.getFirst();
  }

  boolean isEmpty() {
    return segments.size() == 1;
  }

  /**
   * Queues a stream-wide progress notification after all queued messages. If the last thing queued
   * is already one, raises its revision instead.
   */
  void add(long revision) {
    LaneSegment open = segments.getLast();
    if (open.items == 0 && !isEmpty()) {
      segments.removeLast();
      segments.getLast().progressRevision = revision;
      segments.addLast(open);
      return;
    }
    open.closed = true;
    open.progressRevision = revision;
    segments.addLast(new LaneSegment());
  }

  /**
   * Removes the oldest segment and returns the revision of the progress notification that ends it,
   * or 0 if that was dropped.
   */
  long removeFirst() {
    return segments.removeFirst().progressRevision;
  }

  /**
   * Cancels all queued stream-wide progress notifications.
   *
   * @return the highest revision among those with no message ahead of them, which the caller may
   *     still send, or 0
   */
  long flushOrDrop() {
    long newest = 0;
    while (!isEmpty() && segments.getFirst().items == 0) {
      newest = Math.max(newest, removeFirst());
    }
    for (LaneSegment laneSegment : segments) {
      laneSegment.progressRevision = 0;
    }
    return newest;
  }

  void clear() {
    segments.clear();
    segments.add(new LaneSegment());
  }
}
