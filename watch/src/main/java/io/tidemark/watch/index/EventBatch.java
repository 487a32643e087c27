package io.tidemark.watch.index;

import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The encoded events of consecutive revisions for one {@link WatcherSet}, shared by all its
 * watchers; the counterpart of etcd's {@code eventBatch}. Not thread-safe.
 */
public final class EventBatch {
  private final ArrayList<EncodedEvent> events = new ArrayList<>(4);
  private @Nullable List<EncodedEvent> shared;
  private long bytes;
  private int revisions;

  /**
   * The lowest {@code minRev} of the watchers that share this batch; no earlier revision needs to
   * be added.
   */
  private long minRev = Long.MAX_VALUE;

  /** The last call of {@link #newestFrom}, which the next watcher usually repeats. */
  private @Nullable Coalesced lastCoalesced;

  private record Coalesced(long minRev, List<EncodedEvent> events) {}

  public void registerWatcher(long watcherMinRev) {
    minRev = Math.min(minRev, watcherMinRev);
  }

  public boolean includesRevision(long revision) {
    return revision >= minRev;
  }

  /**
   * Returns whether another revision fits within the batch limits. An empty batch accepts a
   * revision of any size.
   */
  public boolean fits(long additionalBytes, WatchLimits limits) {
    return revisions == 0
        || (bytes + additionalBytes <= limits.maxBatchBytes()
            && revisions < limits.maxBatchRevisions());
  }

  public void add(List<EncodedEvent> revisionEvents, long additionalBytes) {
    events.addAll(revisionEvents);
    shared = null;
    bytes += additionalBytes;
    revisions++;
  }

  public long bytes() {
    return bytes;
  }

  /**
   * Returns the {@link NewestEvents} among those at or above {@code watcherMinRev}. The batch must
   * be complete.
   */
  public List<EncodedEvent> newestFrom(long watcherMinRev) {
    if (lastCoalesced == null || lastCoalesced.minRev != watcherMinRev) {
      NewestEvents newest = new NewestEvents();
      newest.tryPrepend(eventsFrom(watcherMinRev), Long.MAX_VALUE);
      lastCoalesced = new Coalesced(watcherMinRev, newest.events());
    }
    return lastCoalesced.events;
  }

  /**
   * Returns the events at or above {@code watcherMinRev}. The whole batch is returned as a shared
   * list. A suffix is copied, so that a queued response does not pin the earlier events.
   */
  public List<EncodedEvent> eventsFrom(long watcherMinRev) {
    int first = 0;
    int end = events.size();
    while (first < end) {
      int middle = (first + end) >>> 1;
      if (events.get(middle).revision() < watcherMinRev) {
        first = middle + 1;
      } else {
        end = middle;
      }
    }
    if (shared == null) {
      shared = List.copyOf(events);
    }
    return first == 0 ? shared : List.copyOf(events.subList(first, events.size()));
  }
}
