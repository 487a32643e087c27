package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A snapshot of the watchers whose ranges overlap a key range, for diagnostics.
 *
 * @param count the number of such watchers
 * @param slowest at most {@value #MAX_ENTRIES} of them, in ascending order of their next revisions
 */
public record WatcherListing(int count, List<Entry> slowest) {
  public static final int MAX_ENTRIES = 100;

  /**
   * One watcher.
   *
   * @param owner the client name given when the stream was opened
   * @param user the authenticated user, or empty
   * @param watchId the watch ID within its stream
   * @param range the watched keys
   * @param state any state but {@link WatcherState#ENDED}
   * @param nextRevision the first revision whose events the transport has not taken
   * @param pendingEvents the cached events that the watcher has yet to send
   */
  public record Entry(
      String owner,
      String user,
      long watchId,
      KeyRange range,
      WatcherState state,
      long nextRevision,
      int pendingEvents) {}

  WatcherListing merge(WatcherListing other) {
    return new WatcherListing(
        count + other.count,
        Stream.concat(slowest.stream(), other.slowest.stream())
            .sorted(Comparator.comparingLong(Entry::nextRevision))
            .limit(MAX_ENTRIES)
            .toList());
  }
}
