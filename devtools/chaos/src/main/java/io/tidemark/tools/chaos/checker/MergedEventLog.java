package io.tidemark.tools.chaos.checker;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.load.WatchRecording;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * All watch events of a run in revision order, merged from the events recorded on each member. The
 * first recording of a revision is the reference, and all others must equal it.
 *
 * @param log the merged events
 * @param firstSeenNanos for each revision, the time at which any recorder first received it
 * @param violations the revisions on which members disagree
 */
record MergedEventLog(EventLog log, Map<Long, Long> firstSeenNanos, List<Violation> violations) {
  /** Merges the recordings of a run without compactions. */
  static MergedEventLog of(List<WatchRecording> watchRecordings) {
    return of(watchRecordings, new CompactedPrevKvs(List.of()));
  }

  static MergedEventLog of(
      List<WatchRecording> watchRecordings, CompactedPrevKvs compactedPrevKvs) {
    NavigableMap<Long, List<Event>> events = new TreeMap<>();
    Map<Long, Long> firstSeenNanos = new HashMap<>();
    List<Violation> violations = new ArrayList<>();
    for (WatchRecording watchRecording : watchRecordings) {
      if (watchRecording.purpose() == WatchRecording.Purpose.EVENT_LOG) {
        byRevision(watchRecording, firstSeenNanos)
            .forEach((revision, received) -> {
              List<Event> before = events.putIfAbsent(revision, received);
              if (before != null && compactedPrevKvs.matchesWithoutPrevKv(received, before)) {
                events.put(revision, received); // Keep the copy that has prev_kv.
              } else if (before != null
                  && !compactedPrevKvs.matchesWithoutPrevKv(before, received)) {
                violations.add(
                    new Violation(
                        Violation.Kind.MEMBERS_DIFFER,
                        "revision "
                            + revision
                            + " is "
                            + before
                            + "; on m"
                            + watchRecording.member()
                            + " it is "
                            + received));
              }
            });
      }
    }
    List<Event> all = events.values().stream().flatMap(List::stream).toList();
    return new MergedEventLog(new EventLog(all), firstSeenNanos, violations);
  }

  private static Map<Long, List<Event>> byRevision(
      WatchRecording watchRecording, Map<Long, Long> firstSeenNanos) {
    Map<Long, List<Event>> events = new TreeMap<>();
    for (WatchRecording.TimedResponse timedResponse : watchRecording.timedResponses()) {
      for (Event event : timedResponse.response().getEventsList()) {
        long revision = event.getKv().getModRevision();
        events.computeIfAbsent(revision, r -> new ArrayList<>()).add(event);
        firstSeenNanos.merge(revision, timedResponse.nanos(), Math::min);
      }
    }
    return events;
  }
}
