package io.tidemark.watch;

import io.tidemark.watch.model.EncodedEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A watcher's position in an event batch that it shares with others, or a progress notification
 * between two of its batches. Confined to the dispatcher thread.
 */
final class PendingBatch {
  /** How the events are divided into responses. */
  enum Kind {
    /** One response for each revision, for a watcher that keeps up. */
    PER_REVISION,
    /** One response. */
    MERGED,
    /** One response that lacks superseded events, so that reading again would give other bytes. */
    COALESCED,
    /** A progress notification, without events. */
    PROGRESS
  }

  final Kind kind;
  final List<EncodedEvent> events;

  /** The revision of a progress notification, or the first that a coalesced batch covers. */
  long revision;

  /** Null unless the batch can be evicted. */
  @Nullable CachedEvents cached;

  /** The next event to send. */
  int index;

  @Nullable PendingBatch next;

  PendingBatch(Kind kind, List<EncodedEvent> events, int index, long revision) {
    this.kind = kind;
    this.events = events;
    this.index = index;
    this.revision = revision;
  }

  EncodedEvent event() {
    return events.get(index);
  }

  /** Returns the lowest revision that has yet to be sent. */
  long nextRevision() {
    return kind == Kind.PROGRESS || kind == Kind.COALESCED ? revision : event().revision();
  }

  int remainingEvents() {
    return events.size() - index;
  }

  /** Gives up the reference to the cache. */
  void release() {
    if (cached != null) {
      cached.release();
      cached = null;
    }
  }
}
