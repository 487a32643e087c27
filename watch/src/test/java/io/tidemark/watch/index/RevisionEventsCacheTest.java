package io.tidemark.watch.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.mvcc.model.RevisionBatch;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RevisionEventsCacheTest {
  @Test
  void sharesEventsOfTheSameRevisionOnly() {
    RevisionEventsCache cache = new RevisionEventsCache();
    RevisionEvents[] events = new RevisionEvents[3_000];
    for (int revision = 0; revision < events.length; revision++) {
      RevisionBatch batch = new RevisionBatch(revision, List.of(), 0);
      events[revision] = cache.get(batch);
      assertEquals(revision, events[revision].revision());
      assertSame(events[revision], cache.get(batch));
    }
  }
}
