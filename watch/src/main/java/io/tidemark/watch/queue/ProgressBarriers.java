package io.tidemark.watch.queue;

import java.util.ArrayDeque;

/**
 * The segments of an {@link EventLane}. Each stream-wide progress notification is a barrier that
 * closes a segment. The last segment is always open.
 *
 * <p>Guarded by the lock of the owning {@link WatchSendQueue}.
 */
final class ProgressBarriers {
  private final ArrayDeque<LaneSegment> segments = new ArrayDeque<>(2);

  ProgressBarriers() {
    segments.add(new LaneSegment());
  }

  /** Returns the segment to append to. */
  LaneSegment openSegment() {
    return segments.getLast();
  }

  /** Returns the segment to send from, which is the open one if there is no barrier. */
  LaneSegment firstSegment() {
    return segments.getFirst();
  }

  boolean isEmpty() {
    return segments.size() == 1;
  }

  /**
   * Adds a barrier after all queued messages. If no message follows the last barrier, raises that
   * barrier's revision instead.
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

  /** Removes the first barrier and returns its revision, or 0 if its notification was dropped. */
  long removeFirst() {
    return segments.removeFirst().progressRevision;
  }

  /**
   * Removes the barriers that have no message ahead of them, and drops the notifications of the
   * others.
   *
   * @return the highest revision of the removed barriers, or 0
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
