package io.tidemark.watch;

import io.tidemark.watch.index.NewestEvents;
import java.util.HashMap;
import java.util.Map;

/**
 * Holds back the events that watchers with the coalesce option have read from history, so that the
 * events of later catch-up tasks can replace them. A buffer is sent as one batch, so a client that
 * resumes after any batch has a consistent view.
 *
 * <p>Only unsynced and victim watchers have a buffer. It counts toward the budget of the send
 * queues; if that is short, the events are sent instead. Confined to the dispatcher thread.
 */
final class CoalescingBuffers {
  /**
   * The unsent events below a watcher's {@code minRev}.
   *
   * @param targetRevision the revision that was current when the buffer was created. The buffer is
   *     sent when it covers that revision, so that continuous writes cannot delay it forever
   */
  private record Buffer(NewestEvents events, long targetRevision) {}

  private final Map<Watcher, Buffer> buffers = new HashMap<>();

  NewestEvents get(Watcher watcher) {
    Buffer buffer = watcher.spec.options().coalesce() ? buffers.get(watcher) : null;
    return buffer == null ? NewestEvents.EMPTY : buffer.events;
  }

  /**
   * Replaces a watcher's buffer, or changes nothing and returns false if the events must be sent.
   *
   * @param lastRevision the last revision that the events cover
   */
  boolean tryHold(Watcher watcher, NewestEvents events, long lastRevision, long currentRevision) {
    Buffer old = buffers.getOrDefault(watcher, new Buffer(NewestEvents.EMPTY, currentRevision));
    if (lastRevision >= old.targetRevision
        || !watcher.stream.sendQueue().tryHold(events.heapBytes() - old.events.heapBytes())) {
      return false;
    }
    buffers.put(watcher, new Buffer(events, old.targetRevision));
    return true;
  }

  /** Frees the buffer of a watcher that has ended, or whose events have been queued. */
  void release(Watcher watcher) {
    Buffer buffer = watcher.spec.options().coalesce() ? buffers.remove(watcher) : null;
    if (buffer != null) {
      watcher.stream.sendQueue().releaseHeld(buffer.events.heapBytes());
    }
  }
}
