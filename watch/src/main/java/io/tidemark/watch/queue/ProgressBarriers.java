package io.tidemark.watch.queue;

import java.util.ArrayDeque;

/**
 * The event lane of one stream, cut into segments by progress messages for the whole stream: a
 * barrier is the end of a segment, and the last segment is open. There is always an open one.
 *
 * <p>Thread: guarded by the lock of the {@link WatchSendQueue}.
 */
final class ProgressBarriers {
  private final ArrayDeque<LaneSegment> segments = new ArrayDeque<>(2);

  ProgressBarriers() {
    segments.add(new LaneSegment());
  }

  /** Where to append. */
  LaneSegment openSegment() {
    return segments.getLast();
  }

  /** Where to take from; the open one when there is no barrier. */
  LaneSegment firstSegment() {
    return segments.getFirst();
  }

  boolean isEmpty() {
    return segments.size() == 1;
  }

  /**
   * Puts a barrier behind everything; one that nothing follows moves up to the revision instead.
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

  /** Removes the first barrier; its progress revision, or 0 when it has no message any more. */
  long removeFirst() {
    return segments.removeFirst().progressRevision;
  }

  /**
   * Removes the barriers with nothing ahead of them and takes the messages of the others away.
   *
   * @return the newest revision of those removed, or 0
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
