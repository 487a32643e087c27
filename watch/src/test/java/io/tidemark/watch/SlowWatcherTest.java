package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests unsynced and victim watchers: memory limits, fairness and the number of disk reads. */
final class SlowWatcherTest {
  private static final KeyRange A = WatchTestHarness.key("a");
  private static final KeyRange B = WatchTestHarness.key("b");

  private static WatchTestHarness withRing(long bytes) {
    return new WatchTestHarness(
        new WatchLimits(
            bytes, 16, 1 << 20, 1 << 20, 1_024, 5, 600, Duration.ofSeconds(1), Duration.ZERO));
  }

  private static WatchLimits limits(int ringRevisions, long cachedBytes) {
    return new WatchLimits(
        1 << 20,
        ringRevisions,
        cachedBytes,
        1 << 20,
        1_024,
        5,
        600,
        Duration.ofSeconds(1),
        Duration.ZERO);
  }

  @Test
  void catchUpBatchesEndAtRevisionBoundariesWithinLimits() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    for (int i = 0; i < 9; i++) {
      harness.write(new InMemoryWatchHistory.Op("a", "1"), new InMemoryWatchHistory.Op("aa", "1"));
    }
    harness.put("a", "x".repeat(900));
    harness.put("a", "x".repeat(900));
    harness.put("a", "x".repeat(5_000)); // This exceeds the batch limit, so it forms its own batch.
    harness.put("a", "1");
    harness.putRepeatedly("z", 40);
    harness.stepDispatcher();
    stream.create(WatchTestHarness.watch(WatchTestHarness.range("a", "b"), 1));
    harness.runUntilIdle();
    assertEquals(
        List.of(
            "created 0 @54",
            "events 0 @6 x10",
            "events 0 @10 x8",
            "events 0 @11 x1",
            "events 0 @12 x1",
            "events 0 @13 x1",
            // The scan reaches the end without another match, so the header has the current
            // revision.
            "events 0 @54 x1"),
        harness.runAndRead(stream));
  }

  @Test
  void revisionsOfOneIterationAreSeparateResponses() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 4));
    harness.runAndRead();
    harness.putRepeatedly("a", 3);
    harness.put("b", "1");
    harness.stepDispatcher();
    assertEquals(
        List.of("events 0 @2 x1", "events 0 @3 x1", "events 0 @4 x1", "events 1 @4 x1"),
        stream.readAll());
    harness.checkComplete();
  }

  /** As in etcd, only a client that has fallen far behind gets several revisions in a response. */
  @ParameterizedTest
  @CsvSource({"128, 1, 128", "129, 0, 129", "129, 1, 1"})
  void revisionsOfASlowClientAreMerged(int revisions, int secondsBehind, int responses) {
    WatchTestHarness harness =
        new WatchTestHarness(WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()));
    VerifyingWatchClient client = harness.newClient();
    client.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", revisions);
    harness.runUntilIdle();
    harness.advanceClock(Duration.ofSeconds(secondsBehind));
    harness.checkComplete();
    assertEquals(responses, client.responseRevisions.size());
  }

  @Test
  void victimReadsNothingUntilItsStreamHasRoomAndThenUsesTheRing() {
    WatchTestHarness harness = new WatchTestHarness(limits(1_024, 4_096));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", 200);
    harness.runUntilIdle();
    WatchStats full = harness.store.stats();
    assertEquals(List.of(0, 0, 1), List.of(full.synced(), full.unsynced(), full.victims()));
    assertEquals(0, full.queuedBytes());
    harness.checkComplete();
    assertEquals(200, stream.watcher(0).events.size());
    assertEquals(0, harness.store.stats().revisionsReadFromDisk());
    assertEquals(1, harness.store.stats().synced());
  }

  @Test
  void heavyWatcherDoesNotStarveLightWatcher() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 4_096));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", 100);
    harness.runUntilIdle();
    harness.evictCachedEvents();
    harness.put("b", "1");
    harness.runUntilIdle();
    WatchStats now = harness.store.stats();
    assertEquals(List.of(1, 1), List.of(now.victims(), now.synced()));
    harness.checkComplete();
  }

  @Test
  void watchersAreServedRoundRobinByByteQuantum() {
    WatchTestHarness harness = new WatchTestHarness(limits(1_024, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    harness.runAndRead();
    for (int i = 0; i < 50; i++) {
      harness.put("a", "x".repeat(10_000));
    }
    harness.put("b", "1");
    harness.runUntilIdle();
    List<String> read = stream.readAll();
    assertEquals(
        7, read.indexOf("events 1 @52 x1"), "served after the other watcher's 64 KiB quantum");
    assertEquals(51, read.size());
  }

  @Test
  void aRevisionLargerThanTheRingIsReadFromTheStore() {
    WatchTestHarness harness = withRing(2_000);
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    harness.put("a", "1");
    harness.put("a", "x".repeat(5_000));
    assertTrue(harness.store.stats().ringBytes() < 2_000);
    harness.put("a", "2");
    harness.checkComplete();
    assertEquals(3, stream.watcher(0).events.size());
    assertEquals(1, harness.store.stats().synced());
  }

  @Test
  void revisionLargerThanRingAffectsOnlyWatchersOfItsKeys() {
    WatchTestHarness harness = withRing(2_000);
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    stream.create(WatchTestHarness.watch(WatchTestHarness.range("aa", "c"), 0));
    harness.runAndRead();
    harness.put("b", "1");
    harness.put("a", "x".repeat(5_000));
    harness.put("a", "1");
    harness.compact(4); // Compact before the dispatcher runs.
    harness.stepDispatcher();
    harness.stepDispatcher();
    assertEquals(1, harness.store.stats().unsynced());
    harness.runUntilIdle();
    assertEquals(
        List.of("events 0 @3 x1", "events 0 @4 x1", "events 1 @2 x1", "events 2 @2 x1"),
        harness.runAndRead(stream).stream().sorted().toList());
    harness.put("b", "2");
    harness.checkComplete();
    assertEquals(3, harness.store.stats().synced());
  }

  /** Every range contains all 30 keys, and one iteration is limited to 1,024 matches. */
  @ParameterizedTest
  @ValueSource(ints = {34, 35, 200})
  void overlappingRangesAreMatchedIncrementally(int ranges) {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    for (int i = 0; i < ranges; i++) {
      stream.create(WatchTestHarness.watch(WatchTestHarness.range("k", "l" + i), 0));
    }
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    InMemoryWatchHistory.Op[] puts = new InMemoryWatchHistory.Op[30];
    Arrays.setAll(puts, i -> new InMemoryWatchHistory.Op("k" + i, "v"));
    harness.write(puts);
    harness.put("a", "1");
    harness.write(puts);
    long maxEventsPerIteration = 0;
    for (long before = 0; harness.stepDispatcher() + harness.stepCatchUpWorker() > 0; ) {
      long queued = harness.store.stats().pendingEvents();
      maxEventsPerIteration = Math.max(maxEventsPerIteration, queued - before);
      before = queued;
    }
    // One iteration can complete a catch-up task, notify synced watchers and run an inline
    // catch-up.
    assertTrue(
        maxEventsPerIteration <= 3 * 1_024, "events in one iteration: " + maxEventsPerIteration);
    harness.checkComplete();
    for (int i = 0; i < ranges; i++) {
      assertEquals(60, stream.watcher(i).events.size());
    }
    assertEquals(1, stream.watcher(ranges).events.size());
    assertEquals(ranges + 1, harness.store.stats().synced());
  }

  @Test
  void watchersWithCloseMinRevsShareOneScan() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20));
    List<VerifyingWatchClient> streams = new ArrayList<>();
    harness.putRepeatedly("a", 1_000);
    harness.stepDispatcher();
    while (harness.stepDispatcher() > 0) {}
    for (int i = 0; i < 100; i++) {
      VerifyingWatchClient stream = harness.newClient();
      streams.add(stream);
      stream.create(WatchTestHarness.watch(A, 2 + i % 3));
    }
    harness.checkComplete();
    // The first task covers only the watchers queued so far; all later scans are shared.
    assertTrue(
        harness.store.stats().revisionsReadFromDisk() < 1_100,
        () -> harness.store.stats().toString());
    streams.forEach(stream -> assertTrue(stream.watcher(0).events.size() >= 998));
  }

  @Test
  void unsyncedWatcherDoesNotDelaySyncedWatchers() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20));
    VerifyingWatchClient behind = harness.newClient();
    VerifyingWatchClient live = harness.newClient();
    live.create(WatchTestHarness.watch(B, 0));
    harness.runUntilIdle();
    live.readAll();
    harness.putRepeatedly("a", 500);
    harness.runUntilIdle();
    behind.create(WatchTestHarness.watch(A, 1));
    harness.stepDispatcher(); // This submits a catch-up task, which the test does not run yet.
    harness.put("b", "1");
    harness.stepDispatcher();
    assertEquals("events 0 @502 x1", live.read());
    harness.checkComplete();
  }

  @Test
  void overrunOfTheRingIsReadFromTheStore() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", 100); // The dispatcher does not run in between.
    harness.stepDispatcher();
    assertEquals(1, harness.store.stats().unsynced());
    harness.checkComplete();
    assertEquals(100, stream.watcher(0).events.size());
    assertTrue(harness.store.stats().revisionsReadFromDisk() > 80);
  }

  @Test
  void compactionCancelsOnlyUnsyncedWatchers() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 4_096));
    VerifyingWatchClient live = harness.newClient();
    live.create(WatchTestHarness.watch(B, 0));
    VerifyingWatchClient slow = harness.newClient();
    slow.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", 100);
    harness.runUntilIdle();
    harness.compact(101);
    harness.advanceClock(WatchTestHarness.PIN_LIFETIME);
    harness.runUntilIdle();
    assertEquals(1, harness.store.stats().watchers());
    assertEquals(List.of("compacted 0 101"), slow.readAll());
    harness.put("b", "1");
    harness.runUntilIdle();
    assertEquals(List.of("events 0 @102 x1"), live.readAll());
  }
}
