package io.tidemark.watch.queue;

import java.util.ArrayDeque;

/**
 * Keeps stream-wide progress notifications in order with a stream's other messages. Each
 * notification is a barrier: it ends a segment of queued messages, all of which are sent before it.
 * New messages go to the last segment, which has no barrier yet.
 *
 * <p>Confined to the dispatcher thread.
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
   * Queues stream-wide progress notifications after all queued messages. Those that directly
   * precede them are raised to the same revision.
   */
  void add(long revision, int count) {
    if (segments.getLast().items == 0 && !isEmpty()) {
      segments.removeLast();
    }
    LaneSegment last = segments.getLast();
    last.closed = true;
    last.progressRevision = revision;
    last.progressCount = Math.min(WatchSendQueue.MAX_UNSENT_REPLIES, last.progressCount + count);
    segments.addLast(new LaneSegment());
  }

  void removeFirst() {
    segments.removeFirst();
  }

  /** Cancels all queued stream-wide progress notifications, and returns their number. */
  int drop() {
    int dropped = 0;
    for (LaneSegment segment : segments) {
      dropped += segment.progressCount;
      segment.progressCount = 0;
    }
    return dropped;
  }

  void clear() {
    segments.clear();
    segments.add(new LaneSegment());
  }
}
