package io.tidemark.watch;

import io.tidemark.common.flow.ReadAheadCache;
import io.tidemark.watch.index.EventBatch;
import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The event batches that one notification or one catch-up task has produced. They share their
 * encoded events, and are therefore counted and evicted together. They are dropped when the last
 * watcher has taken its batch.
 *
 * <p>Confined to the dispatcher thread.
 */
final class CachedEvents extends ReadAheadCache.Entry {
  /** The heap of an event beyond its encoded bytes: three objects. */
  private static final int EVENT_OVERHEAD_BYTES = 72;

  /** The heap for each watcher that has a batch to take. */
  private static final int WATCHER_BYTES = 48;

  /**
   * Where the events come from.
   *
   * @param firstRevision no event has a lower revision
   * @param lastRevision the last revision that the batches cover
   * @param compactRevision the events of this revision have no {@code prev_kv}
   * @param publishedNanos see {@link WatchMessage.Events}
   * @param revisionBytes the size of the revisions, which bounds that of their distinct events
   * @param chunk not null if the events are only a part of their revision. It is a position and not
   *     the events, because a response keeps its origin after they are evicted.
   */
  record Origin(
      long firstRevision,
      long lastRevision,
      long compactRevision,
      long publishedNanos,
      long revisionBytes,
      LargeRevision.@Nullable Position chunk) {}

  final Origin origin;
  private final WatcherRegistry registry;
  private final List<Watcher> watchers = new ArrayList<>();
  private long batchBytes;
  private long events;
  private long cachedBytes;

  /** The watchers that have yet to take their batch, and the producer until it calls finish. */
  private int references = 1;

  CachedEvents(WatcherRegistry registry, Origin origin) {
    this.registry = registry;
    this.origin = origin;
    registry.countCachedRevision(origin.firstRevision, 1);
  }

  /** Counts a batch, which any number of watchers may share. */
  void add(EventBatch batch) {
    batchBytes += batch.bytes();
    events += batch.events().size();
  }

  /** Records that a watcher refers to one of the batches until it calls {@link #release}. */
  void retain(Watcher watcher) {
    watchers.add(watcher);
    references++;
  }

  /** Called when every watcher has its batch. From now on, the batches can be evicted. */
  void finish() {
    if (references > 1) {
      // An event is encoded at most twice with its value: with and without prev_kv.
      cachedBytes =
          Math.min(batchBytes + EVENT_OVERHEAD_BYTES * events, 2 * origin.revisionBytes)
              + Long.BYTES * events
              + (long) WATCHER_BYTES * watchers.size();
      registry.cache.add(this, cachedBytes);
      registry.counters.cachedBytes.add(cachedBytes);
    }
    release();
  }

  void touch() {
    registry.cache.touch(this);
  }

  void release() {
    if (--references == 0) {
      registry.cache.remove(this);
      registry.counters.cachedBytes.add(-cachedBytes);
      registry.countCachedRevision(origin.firstRevision, -1);
    }
  }

  @Override
  protected void onEvicted() {
    for (Watcher watcher : watchers) {
      watcher.stream.cursor.onEvicted(watcher, this);
    }
  }
}
