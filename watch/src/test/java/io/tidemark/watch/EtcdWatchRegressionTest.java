package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Regression tests for watch consistency bugs in etcd, each named after its etcd issue number. The
 * tests set up the scenario, and {@link VerifyingWatchClient} checks every message.
 */
final class EtcdWatchRegressionTest {
  private static final KeyRange A = WatchTestHarness.key("a");
  private static final KeyRange ALL = KeyRange.from(WatchTestHarness.bytes("\0"));

  private final WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
  private final VerifyingWatchClient stream = harness.newClient();

  /** A requested progress notification overtook queued events. */
  @Test
  void bug15220() {
    harness.putRepeatedly("a", 3_000);
    harness.runUntilIdle();
    stream.create(WatchTestHarness.watch(A, 1));
    int progressResponses = 0;
    for (int i = 0; i < 5_000; i++) {
      stream.progress(); // The client fails if a progress notification overtakes an event.
      harness.stepDispatcher();
      harness.stepCatchUpWorker();
      String message = stream.read();
      progressResponses += message != null && message.equals("progress -1 @3001") ? 1 : 0;
    }
    assertEquals(3_000, stream.watcher(0).events.size());
    assertTrue(progressResponses > 0, "no progress request got a response");
  }

  /** After a snapshot install, a watcher received earlier revisions again. */
  @Test
  void bug15271() {
    stream.create(WatchTestHarness.watch(A, 0));
    harness.putRepeatedly("a", 5);
    harness.runAndRead();
    VerifyingWatchClient behind = harness.newClient();
    behind.create(WatchTestHarness.watch(A, 2));
    harness.stepDispatcher();
    harness.restoreNewerSnapshot("a", 500);
    assertEquals(0, harness.store.stats().synced());
    harness.runAndRead();
    harness.putRepeatedly("a", 5);
    harness.checkComplete();
    assertEquals(510, stream.watcher(0).events.size());
    assertEquals(510, behind.watcher(0).events.size());
  }

  /** A synced watcher that needs revisions compacted in the new store is canceled exactly once. */
  @Test
  void bug15271WithCompaction() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 1_000));
    harness.runAndRead();
    for (int i = 0; i < 100; i++) {
      harness.model.write(List.of(new InMemoryWatchHistory.Op("a", "s" + i)));
    }
    harness.model.compact(50);
    harness.store.restore();
    harness.runAndRead();
    assertEquals(50, stream.watcher(0).compactRevision);
    assertEquals(0, stream.watcher(1).compactRevision);
    assertEquals(1, stream.compactCancels);
    harness.putRepeatedly("a", 1_000);
    harness.checkComplete();
    assertEquals(1_000, stream.watcher(1).events.get(0).getKv().getModRevision());
  }

  /** An event was delivered twice. */
  @Test
  void bug17247() {
    stream.create(WatchTestHarness.watch(ALL, 0));
    harness.runAndRead();
    for (int i = 0; i < 50; i++) {
      harness.write(
          new InMemoryWatchHistory.Op("a", "1"),
          new InMemoryWatchHistory.Op("missing", null),
          new InMemoryWatchHistory.Op("b", i % 3 == 0 ? null : "2"),
          new InMemoryWatchHistory.Op("c", "3"));
      harness.write(new InMemoryWatchHistory.Op("missing", null)); // This creates no revision.
    }
    harness.checkComplete();
    List<String> seen = new ArrayList<>();
    for (Event event : stream.watcher(0).events) {
      seen.add(event.getKv().getModRevision() + event.getKv().getKey().toStringUtf8());
    }
    assertEquals(seen.size(), seen.stream().distinct().count());
  }

  /**
   * Slow watchers below the compact revision were not canceled and silently stopped receiving
   * events.
   */
  @Test
  void bug17529() {
    for (int watchers : new int[] {400, 600, 1_500}) {
      WatchTestHarness manyWatchers = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
      VerifyingWatchClient unread = manyWatchers.newClient();
      manyWatchers.putRepeatedly("a", 100);
      manyWatchers.compact(50);
      for (int i = 0; i < watchers; i++) {
        unread.create(WatchTestHarness.watch(A, 10));
      }
      manyWatchers.runUntilIdle();
      manyWatchers.compact(60);
      manyWatchers.runAndRead();
      assertEquals(watchers, unread.watchers().size());
      assertEquals(watchers, unread.compactCancels);
      assertEquals(0, manyWatchers.store.stats().watchers());
    }
  }

  /** Covers the same bug for synced watchers whose client stops reading. */
  @Test
  void bug17529ForVictims() {
    for (int i = 0; i < 600; i++) {
      stream.create(WatchTestHarness.watch(A, 0));
    }
    harness.runAndRead();
    harness.putRepeatedly("a", 100);
    harness.runUntilIdle();
    harness.evictCachedEvents();
    assertEquals(600, harness.store.stats().victims());
    harness.compact(101);
    harness.advanceClock(WatchTestHarness.PIN_LIFETIME);
    harness.runUntilIdle();
    assertEquals(0, harness.store.stats().victims());
    harness.runAndRead();
    long silent =
        stream.watchers().values().stream()
            .filter(watcher -> watcher.compactRevision == 0 && watcher.nextRevision <= 101)
            .count();
    assertEquals(0, silent);
    harness.checkComplete();
  }

  /** The DELETE event at the compact revision was lost. */
  @Test
  void bug18089() {
    harness.put("a", "1");
    harness.delete("a");
    harness.putRepeatedly("b", 40);
    harness.runUntilIdle();
    harness.compact(3);
    stream.create(new WatchSpec(A, 3, 0, false, false, false, false, false, WatchOptions.DEFAULT));
    harness.runAndRead();
    Event only = stream.watcher(0).events.get(0);
    assertEquals(1, stream.watcher(0).events.size());
    assertEquals(Event.EventType.DELETE, only.getType());
    assertEquals(3, only.getKv().getModRevision());
    assertTrue(harness.store.stats().revisionsReadFromDisk() > 0);
  }

  /** A watcher on a future revision received a progress notification below its start revision. */
  @Test
  void bug20221a() {
    stream.create(new WatchSpec(A, 50, 0, true, false, false, false, false, WatchOptions.DEFAULT));
    for (int i = 0; i < 60; i++) {
      harness.put("b", "1");
      stream.progress();
      harness.advanceClock(Duration.ofMillis(600));
      harness.runAndRead(); // The client fails on a progress notification below revision 50.
    }
    harness.checkComplete();
  }

  /** A watcher on a future revision received earlier events after a snapshot install. */
  @Test
  void bug20221b() {
    stream.create(WatchTestHarness.watch(A, 50));
    harness.putRepeatedly("a", 5);
    harness.runAndRead();
    harness.restoreNewerSnapshot("a", 20);
    harness.runAndRead();
    assertEquals(List.of(), stream.watcher(0).events);
    harness.restoreNewerSnapshot("a", 60);
    harness.checkComplete();
    assertEquals(50, stream.watcher(0).events.get(0).getKv().getModRevision());
    assertEquals(86 - 50 + 1, stream.watcher(0).events.size());
  }
}
