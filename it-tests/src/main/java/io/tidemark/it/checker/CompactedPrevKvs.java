package io.tidemark.it.checker;

import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.EventLog;
import io.tidemark.it.history.CompactionRecord;
import io.tidemark.it.recording.WatchRecording;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a watch can't tell any more: a compaction at a revision keeps the events of that revision,
 * but not what they replaced, so a watch that reads them later brings them without the previous
 * pair. Anywhere else a previous pair that is missing is wrong.
 */
final class CompactedPrevKvs {
  private final Set<Long> compactRevisions;

  CompactedPrevKvs(List<CompactionRecord> compactRevisions) {
    this.compactRevisions =
        compactRevisions.stream().map(CompactionRecord::revision).collect(Collectors.toSet());
  }

  /** Whether the second may stand for the first, for want of its past. */
  boolean matchesWithoutPrevKv(Event full, Event received) {
    return compactRevisions.contains(received.getKv().getModRevision())
        && full.hasPrevKv()
        && !received.hasPrevKv()
        && full.toBuilder().clearPrevKv().build().equals(received);
  }

  /** As above, event by event. */
  boolean matchesWithoutPrevKv(List<Event> full, List<Event> received) {
    if (full.size() != received.size()) {
      return false;
    }
    for (int i = 0; i < received.size(); i++) {
      if (!full.get(i).equals(received.get(i))
          && !matchesWithoutPrevKv(full.get(i), received.get(i))) {
        return false;
      }
    }
    return true;
  }

  /** The answers of one watch, with the pairs that couldn't be told any more. */
  List<WatchResponse> restorePrevKvs(EventLog log, WatchRecording watchRecording, boolean prevKv) {
    if (!prevKv) {
      return watchRecording.responses();
    }
    List<WatchResponse> restored = new ArrayList<>();
    for (WatchResponse response : watchRecording.responses()) {
      boolean any =
          response.getEventsList().stream()
              .anyMatch(event -> compactRevisions.contains(event.getKv().getModRevision()));
      restored.add(any ? restorePrevKvs(log, response) : response);
    }
    return restored;
  }

  private WatchResponse restorePrevKvs(EventLog log, WatchResponse response) {
    WatchResponse.Builder restored = response.toBuilder().clearEvents();
    for (Event received : response.getEventsList()) {
      restored.addEvents(
          log.eventsAt(received.getKv().getModRevision()).stream()
              .filter(full -> matchesWithoutPrevKv(full, received))
              .findFirst()
              .orElse(received));
    }
    return restored.build();
  }
}
