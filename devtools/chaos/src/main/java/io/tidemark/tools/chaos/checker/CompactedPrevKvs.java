package io.tidemark.tools.chaos.checker;

import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.EventLog;
import io.tidemark.tools.chaos.history.CompactionRecord;
import io.tidemark.tools.chaos.load.WatchRecording;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Accounts for events that lack {@code prev_kv} because of a compaction. Compacting at a revision
 * keeps that revision's events but removes the versions they replaced, so a watcher that reads the
 * events later receives them without {@code prev_kv}. At any other revision a missing {@code
 * prev_kv} is a violation.
 */
final class CompactedPrevKvs {
  private final Set<Long> compactRevisions;

  CompactedPrevKvs(List<CompactionRecord> compactRevisions) {
    this.compactRevisions =
        compactRevisions.stream().map(CompactionRecord::revision).collect(Collectors.toSet());
  }

  /**
   * Returns whether {@code received} is at a compact revision and equals {@code full} except for a
   * missing {@code prev_kv}.
   */
  boolean matchesWithoutPrevKv(Event full, Event received) {
    return compactRevisions.contains(received.getKv().getModRevision())
        && full.hasPrevKv()
        && !received.hasPrevKv()
        && full.toBuilder().clearPrevKv().build().equals(received);
  }

  /** Returns whether the lists are equal, ignoring any {@code prev_kv} lost to a compaction. */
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

  /**
   * Returns a stream's responses with each {@code prev_kv} lost to a compaction restored from the
   * event log.
   */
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
