package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A watch as an application sees it: when its stream ends, it resumes after the last thing it
 * knows, on whatever member comes next. All streams together have to show each event once.
 */
final class ResumingWatch {
  private static final long ID = 3;

  private final WatchSpec spec;
  private final List<Event> delivered = new ArrayList<>();
  private @Nullable VerifyingWatchClient client;

  /** First revision not known to be delivered; 0 before the first created message. */
  private long nextRevision;

  /** Where the unbroken part begins that {@link #delivered} holds. */
  private long firstRevision;

  ResumingWatch(WatchSpec spec) {
    this.spec = spec;
  }

  @Nullable VerifyingWatchClient client() {
    return client;
  }

  /**
   * Takes in what the present stream showed; after a compaction only a part from there on counts.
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

  /** Leaves the present stream, which may be dead already, for one of this member's. */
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
            spec.fragment()));
  }

  /** Resumable: whatever happened to the streams, nothing is missing and nothing came twice. */
  void check(InMemoryWatchHistory model) {
    collectEvents();
    List<Event> expected = model.events(spec, firstRevision, nextRevision - 1);
    assertEquals(expected.size(), delivered.size(), "events over all streams");
    for (int i = 0; i < expected.size(); i++) {
      assertEquals(expected.get(i).getKv(), delivered.get(i).getKv());
    }
  }
}
