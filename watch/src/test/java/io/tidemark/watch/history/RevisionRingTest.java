package io.tidemark.watch.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RevisionRingTest {
  private static RevisionBatch batch(long revision, long bytes) {
    return new RevisionBatch(revision, List.of(), bytes);
  }

  @Test
  void keepsTheNewestWithinBothBounds() {
    RevisionRing ring = new RevisionRing(100, 5, 10);
    for (long revision = 11; revision <= 30; revision++) {
      ring.append(batch(revision, 10), 0);
    }
    assertEquals(30, ring.newestRevision());
    assertEquals(5, ring.revisions());
    assertEquals(50, ring.bytes());
    assertNull(ring.get(25));
    assertNotNull(ring.get(26));
    assertNull(ring.get(31));
    ring.append(batch(31, 75), 0);
    assertEquals(3, ring.revisions());
    assertEquals(95, ring.bytes());
    assertNull(ring.get(28));
  }

  @Test
  void evictsNotifiedRevisionsAboveOneEighthOfCapacity() {
    RevisionRing ring = new RevisionRing(800, 100, 0);
    for (long revision = 1; revision <= 30; revision++) {
      ring.append(batch(revision, 10), 0);
    }
    assertEquals(30, ring.revisions());
    ring.markNotified(25);
    ring.append(batch(31, 10), 0);
    assertEquals(10, ring.revisions());
    ring.append(batch(32, 200), 0);
    assertNull(ring.get(25));
    assertNotNull(ring.get(26));
    assertEquals(260, ring.bytes());
  }

  @Test
  void keepsOnlyPlaceholderForOversizedRevision() {
    RevisionRing ring = new RevisionRing(1_000, 5, 1);
    ring.append(batch(2, 10), 0);
    ring.append(batch(3, 1_001), 0);
    assertNotNull(ring.get(2));
    assertNull(ring.get(3));
    assertEquals(KeyRange.ALL, ring.keyRangeOf(3));
    assertEquals(3, ring.newestRevision());
    assertEquals(4, ring.loadedFromRevision());
    assertEquals(2, ring.revisions());
    ring.append(batch(4, 1_000), 0);
    assertNotNull(ring.get(4));
    assertNull(ring.keyRangeOf(3));
    assertEquals(1_000, ring.bytes());
  }

  @Test
  void resetClearsRingAndContinuesAfterNewRevision() {
    RevisionRing ring = new RevisionRing(100, 5, 1);
    ring.append(batch(2, 10), 0);
    ring.reset(40);
    assertNull(ring.get(2));
    assertEquals(0, ring.revisions());
    assertEquals(0, ring.bytes());
    ring.append(batch(41, 10), 0);
    assertEquals(1, ring.revisions());
  }

  @Test
  void rejectsNonConsecutiveRevision() {
    RevisionRing ring = new RevisionRing(100, 5, 1);
    assertThrows(IllegalStateException.class, () -> ring.append(batch(3, 1), 0));
    ring.append(batch(2, 1), 0);
    assertThrows(IllegalStateException.class, () -> ring.append(batch(2, 1), 0));
  }
}
