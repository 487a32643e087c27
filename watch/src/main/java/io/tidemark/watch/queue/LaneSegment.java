package io.tidemark.watch.queue;

import java.util.ArrayDeque;

/**
 * The queued messages between two stream-wide progress notifications, or after the last one.
 * Watchers are served round-robin within a segment, and its closing notification is sent after all
 * its messages and before any of the next segment.
 *
 * <p>Confined to the dispatcher thread.
 */
final class LaneSegment {
  /** The round-robin quantum: the bytes that one watcher may send before the next is served. */
  static final long QUANTUM_BYTES = 64 << 10;

  /**
   * The watchers with messages in this segment, in sending order. One whose messages were discarded
   * is skipped when it reaches the front.
   */
  final ArrayDeque<WatcherQueue> roundRobin = new ArrayDeque<>(4);

  int items;
  boolean closed;

  /**
   * The stream-wide progress notifications that follow this segment's messages: one for each
   * request.
   */
  int progressCount;

  long progressRevision;

  /**
   * Advances the round-robin after the front queue has sent a message.
   *
   * @param mayYield whether another queue may be served next; false within a fragment sequence
   */
  void onMessageSent(WatcherQueue queue, long bytes, boolean mayYield) {
    queue.sentBytes += bytes;
    if (queue.headIn(this) == null) {
      roundRobin.removeFirst();
      queue.sentBytes = 0;
    } else if (queue.sentBytes >= QUANTUM_BYTES && mayYield) {
      roundRobin.addLast(roundRobin.removeFirst());
      queue.sentBytes = 0;
    }
  }
}
