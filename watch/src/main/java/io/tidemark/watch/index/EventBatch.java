package io.tidemark.watch.index;

import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The events of a stretch of revisions for one group of equal interests: encoded and listed once,
 * whoever gets them. Thread: one.
 */
public final class EventBatch {
  private final ArrayList<EncodedEvent> events = new ArrayList<>(4);
  private final List<EncodedEvent> unmodifiableEvents = Collections.unmodifiableList(events);
  private long bytes;
  private int revisions;

  /** Lowest cursor of the members: nobody wants anything older. */
  private long minRev = Long.MAX_VALUE;

  public void registerWatcher(long watcherMinRev) {
    minRev = Math.min(minRev, watcherMinRev);
  }

  public boolean includesRevision(long revision) {
    return revision >= minRev;
  }

  /** Whether a further revision stays within bounds; an empty list takes any revision whole. */
  public boolean fits(long additionalBytes, WatchLimits limits) {
    return revisions == 0
        || (bytes + additionalBytes <= limits.maxBatchBytes()
            && revisions < limits.maxBatchRevisions());
  }

  public void add(List<EncodedEvent> revisionEvents, long additionalBytes) {
    events.addAll(revisionEvents);
    bytes += additionalBytes;
    revisions++;
  }

  /**
   * The part from a revision on; starts at a revision border. The same list for all of it, else a
   * copy: what waits in a queue must not hold events that nobody waits for.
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
    return first == 0
        ? unmodifiableEvents
        : List.copyOf(unmodifiableEvents.subList(first, events.size()));
  }
}
