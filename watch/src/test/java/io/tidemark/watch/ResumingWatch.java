package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Models a client-side watch that, when its stream ends, resumes on another member after the last
 * revision it has seen. Across all its streams, each event must be delivered exactly once.
 */
final class ResumingWatch {
  private static final long ID = 3;

  private final WatchSpec spec;
  private final List<Event> delivered = new ArrayList<>();
  private @Nullable VerifyingWatchClient client;

  /** The first revision not known to be delivered; 0 before the first created response. */
  private long nextRevision;

  /** The first revision of the gap-free history in {@link #delivered}. */
  private long firstRevision;

  ResumingWatch(WatchSpec spec) {
    this.spec = spec;
  }

  @Nullable VerifyingWatchClient client() {
    return client;
  }

  /**
   * Collects the events of the current stream. After a compacted response, the history restarts at
   * the compact revision.
   */
  void collectEvents() {
    VerifyingWatchClient current = client;
    VerifyingWatchClient.ObservedWatcher observed =
        current == null ? null : current.watchers().get(ID);
    if (observed == null) {
      return;
    }
    if (firstRevision == 0) {
      firstRevision = observed.firstRevision();
    }
    delivered.addAll(observed.events);
    observed.events.clear();
    nextRevision = observed.nextRevision;
    if (observed.compactRevision > 0) {
      delivered.clear();
      firstRevision = observed.compactRevision;
      nextRevision = observed.compactRevision;
    }
  }

  /** Leaves the current stream, which may already be closed, and resumes on the given client. */
  void resumeOn(VerifyingWatchClient to) {
    collectEvents();
    client = to;
    long start = nextRevision == 0 ? spec.startRevision() : nextRevision;
    to.create(
        new WatchSpec(
            spec.range(),
            start,
            ID,
            spec.progressNotify(),
            spec.noPut(),
            spec.noDelete(),
            spec.prevKv(),
            spec.fragment(),
            WatchOptions.DEFAULT));
  }

  /** Asserts that no event was lost or duplicated across all streams. */
  void check(InMemoryWatchHistory model) {
    collectEvents();
    List<Event> expected = model.events(spec, firstRevision, nextRevision - 1);
    assertEquals(expected.size(), delivered.size(), "events over all streams");
    for (int i = 0; i < expected.size(); i++) {
      assertEquals(expected.get(i).getKv(), delivered.get(i).getKv());
    }
  }
}
