package io.tidemark.watch.index;

import io.tidemark.watch.model.EncodedEvent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The encoded events of consecutive revisions for one {@link WatcherSet}, shared by all its
 * watchers; the counterpart of etcd's {@code eventBatch}. Not thread-safe.
 */
public final class EventBatch {
  private final @Nullable NewestEvents newest;
  private final List<EncodedEvent> events = new ArrayList<>(4);
  private long bytes;
  private int revisions;

  /**
   * The lowest {@code minRev} of the watchers that share this batch; no earlier revision needs to
   * be added.
   */
  private long minRev = Long.MAX_VALUE;

  /**
   * Creates an empty batch.
   *
   * @param coalesce whether it keeps only the {@link NewestEvents}
   */
  public EventBatch(boolean coalesce) {
    this.newest = coalesce ? new NewestEvents() : null;
  }

  public void registerWatcher(long watcherMinRev) {
    minRev = Math.min(minRev, watcherMinRev);
  }

  public boolean includesRevision(long revision) {
    return revision >= minRev;
  }

  /**
   * Returns whether another revision fits within the limits. An empty batch accepts a revision of
   * any size, and a coalesced one any revision that supersedes all of it.
   */
  public boolean fits(
      List<EncodedEvent> revisionEvents, long additionalBytes, long maxBytes, int maxRevisions) {
    if (revisions == 0) {
      return true;
    }
    if (newest == null) {
      return bytes + additionalBytes <= maxBytes && revisions < maxRevisions;
    }
    long keptBytes = bytes - newest.supersededBytes(revisionEvents);
    return keptBytes <= 0 || keptBytes + additionalBytes <= maxBytes;
  }

  public void add(List<EncodedEvent> revisionEvents, long additionalBytes) {
    if (newest == null) {
      events.addAll(revisionEvents);
    } else {
      bytes -= newest.add(revisionEvents);
    }
    bytes += additionalBytes;
    revisions++;
  }

  public long bytes() {
    return bytes;
  }

  /** Returns the number of revisions that have been added. */
  public int revisions() {
    return revisions;
  }

  /** Returns the events in order. No revision may be added afterwards. */
  public List<EncodedEvent> events() {
    if (newest != null && events.isEmpty()) {
      events.addAll(newest.events());
    }
    return events;
  }

  /** Returns the index in {@link #events} of the first event at or above a revision. */
  public int indexOf(long revision) {
    List<EncodedEvent> all = events();
    int first = 0;
    int end = all.size();
    while (first < end) {
      int middle = (first + end) >>> 1;
      if (all.get(middle).revision() < revision) {
        first = middle + 1;
      } else {
        end = middle;
      }
    }
    return first;
  }
}
