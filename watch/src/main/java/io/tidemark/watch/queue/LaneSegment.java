package io.tidemark.watch.queue;

import java.util.ArrayDeque;

/**
 * A stretch of a stream's event lane that ends in a progress message for the whole stream, or is
 * still open. Watchers take turns inside it; none passes its end.
 *
 * <p>Thread: guarded by the lock of the {@link WatchSendQueue}.
 */
final class LaneSegment {
  /** What one watcher may send before the next one's turn. */
  static final long QUANTUM_BYTES = 64 << 10;

  /** Queues with something in this segment; one that was purged is skipped when its turn comes. */
  final ArrayDeque<WatcherQueue> roundRobin = new ArrayDeque<>(4);

  int items;
  boolean closed;

  /** Revision of the progress message at the end; 0 when there is none (any more). */
  long progressRevision;

  /**
   * The queue whose turn it is has given a message.
   *
   * @param mayYield whether another queue may go on from here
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
