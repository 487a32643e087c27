package io.tidemark.it.checker;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.it.recording.WatchRecording;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Everything that happened, put together from what each member told: the first account of a
 * revision counts, and every other must be the same.
 *
 * @param log all events
 * @param firstTold when somebody first heard of each revision
 * @param violations where members told different things
 */
public record MergedEventLog(EventLog log, Map<Long, Long> firstTold, List<Violation> violations) {
  /** Puts it together. */
  public static MergedEventLog of(List<WatchRecording> tapes) {
    return of(tapes, new CompactedPrevKvs(List.of()));
  }

  static MergedEventLog of(List<WatchRecording> tapes, CompactedPrevKvs past) {
    NavigableMap<Long, List<Event>> events = new TreeMap<>();
    Map<Long, Long> firstTold = new HashMap<>();
    List<Violation> violations = new ArrayList<>();
    for (WatchRecording tape : tapes) {
      if (tape.purpose() == WatchRecording.Purpose.ACCOUNT) {
        byRevision(tape, firstTold)
            .forEach(
                (revision, told) -> {
                  List<Event> before = events.putIfAbsent(revision, told);
                  if (before != null && past.excuses(told, before)) {
                    events.put(revision, told); // the one that knows more
                  } else if (before != null && !past.excuses(before, told)) {
                    violations.add(
                        new Violation(
                            Violation.Kind.MEMBERS_DIFFER,
                            "revision "
                                + revision
                                + " is "
                                + before
                                + "; on m"
                                + tape.member()
                                + " it is "
                                + told));
                  }
                });
      }
    }
    List<Event> all = events.values().stream().flatMap(List::stream).toList();
    return new MergedEventLog(new EventLog(all), firstTold, violations);
  }

  private static Map<Long, List<Event>> byRevision(WatchRecording tape, Map<Long, Long> firstTold) {
    Map<Long, List<Event>> events = new TreeMap<>();
    for (WatchRecording.TimedResponse arrival : tape.arrivals()) {
      for (Event event : arrival.response().getEventsList()) {
        long revision = event.getKv().getModRevision();
        events.computeIfAbsent(revision, r -> new ArrayList<>()).add(event);
        firstTold.merge(revision, arrival.nanos(), Math::min);
      }
    }
    return events;
  }
}
