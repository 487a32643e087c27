package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.model.WatchStats;
import io.tidemark.watch.queue.SendQueueBudget;
import io.tidemark.watch.queue.WatchSendQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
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

  private static WatchLimits limits(int ringRevisions, long streamBytes, long serverBytes) {
    return new WatchLimits(
        1 << 20,
        ringRevisions,
        streamBytes,
        serverBytes,
        1_024,
        5,
        600,
        Duration.ofSeconds(1),
        Duration.ZERO);
  }

  @Test
  void catchUpBatchesEndAtRevisionBoundariesWithinLimits() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20, 1 << 20));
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
        stream.readAll());
  }

  @Test
  void revisionsOfOneIterationFormOneBatch() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 4));
    harness.runAndRead();
    harness.putRepeatedly("a", 3);
    harness.put("b", "1");
    harness.stepDispatcher();
    assertEquals(List.of("events 0 @5 x3", "events 1 @5 x1"), stream.readAll());
    harness.checkComplete();
  }

  @Test
  void batchesOfASlowClientAreMergedUpToLimit() {
    WatchTestHarness harness = new WatchTestHarness(WatchLimits.defaults());
    VerifyingWatchClient client = harness.newClient();
    client.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    for (int i = 0; i < 5; i++) {
      harness.put("a", "x".repeat(10_000)); // Three of these fit into 32 KiB, but four do not.
      harness.runUntilIdle();
    }
    client.progress();
    harness.runUntilIdle();
    harness.putRepeatedly("a", 200);
    harness.runUntilIdle();
    harness.advanceClock(Duration.ofSeconds(1));
    assertEquals(
        List.of("events 0 @4 x3", "events 0 @6 x2", "progress -1 @6", "events 0 @206 x200"),
        client.readAll());
  }

  @Test
  void victimCatchesUpFromRingWithoutDiskReads() {
    WatchTestHarness harness = new WatchTestHarness(limits(1_024, 4_096, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", 200);
    harness.runUntilIdle();
    WatchStats full = harness.store.stats();
    assertEquals(List.of(0, 0, 1), List.of(full.synced(), full.unsynced(), full.victims()));
    assertTrue(full.queuedBytes() <= 4_096);
    while (harness.store.stats().queuedBytes() > 2_048) {
      assertEquals(
          0, harness.stepDispatcher(), "victims must not resume before the queue is half empty");
      stream.read();
    }
    harness.checkComplete();
    assertEquals(200, stream.watcher(0).events.size());
    assertEquals(0, harness.store.stats().revisionsReadFromDisk());
    assertEquals(1, harness.store.stats().synced());
  }

  @Test
  void heavyWatcherDoesNotStarveLightWatcher() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 4_096, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", 100);
    harness.runUntilIdle();
    harness.put("b", "1");
    harness.runUntilIdle();
    WatchStats now = harness.store.stats();
    assertEquals(List.of(1, 1), List.of(now.victims(), now.synced()));
    harness.checkComplete();
  }

  @Test
  void watchersAreServedRoundRobinByByteQuantum() {
    WatchTestHarness harness = new WatchTestHarness(limits(1_024, 1 << 20, 1 << 20));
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
  void exhaustedBudgetStillAdmitsStreamsWithEmptyQueues() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 4_096, 8_192));
    List<VerifyingWatchClient> stalled = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      stalled.add(harness.newClient());
      stalled.get(i).create(WatchTestHarness.watch(A, 0));
    }
    harness.runAndRead();
    harness.putRepeatedly("a", 100);
    harness.runUntilIdle();
    long bound = 8_192 + 20 * (1_024 + WatchSendQueue.MESSAGE_OVERHEAD_BYTES);
    assertTrue(
        harness.store.stats().queuedBytes() <= bound, () -> harness.store.stats().toString());
    VerifyingWatchClient healthy = harness.newClient();
    healthy.create(WatchTestHarness.watch(B, 0));
    harness.runUntilIdle();
    assertEquals(List.of("created 0 @101"), healthy.readAll());
    harness.put("b", "1");
    harness.runUntilIdle();
    assertEquals(List.of("events 0 @102 x1"), healthy.readAll());
    harness.checkComplete();
  }

  @Test
  void exhaustedBudgetQueuesNothingForStalledClients() {
    WatchTestHarness harness = new WatchTestHarness(limits(64, 4_096, 8_192));
    List<VerifyingWatchClient> stopped = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      stopped.add(harness.newClient());
      stopped.get(i).create(WatchTestHarness.watch(A, 0));
    }
    harness.runAndRead();
    harness.put("a", "x".repeat(900));
    harness.runUntilIdle();
    // Each transport reads one more message and then stalls.
    stopped.forEach(stream -> assertEquals("events 0 @2 x1", stream.read()));
    for (int i = 0; i < 20; i++) {
      harness.put("a", "x".repeat(900));
      harness.runUntilIdle();
    }
    assertTrue(
        harness.store.stats().queuedBytes() <= 8_192, () -> harness.store.stats().toString());
    harness.checkComplete();
    stopped.forEach(stream -> assertEquals(21, stream.watcher(0).events.size()));
  }

  /** The transports are polling, but lack the capacity for a batch this large. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void batchesDeferredByTransportAreBounded(boolean closeHolders) {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20, 40_000));
    harness.put("a", "x".repeat(10_000));
    harness.runUntilIdle();
    List<VerifyingWatchClient> holders = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      VerifyingWatchClient holder = harness.newClient();
      holders.add(holder);
      holder.create(WatchTestHarness.watch(A, 1));
      harness.stepDispatcher();
      while (holder.read(size -> false) != null) {}
      harness.runUntilIdle();
    }
    assertTrue(
        harness.store.stats().queuedBytes() < 71_000, () -> harness.store.stats().toString());
    assertTrue(holders.get(0).stream().delaysOtherStreams());
    VerifyingWatchClient healthy = harness.newClient();
    healthy.create(WatchTestHarness.watch(B, 0));
    harness.runUntilIdle();
    assertEquals(List.of("created 0 @2"), healthy.readAll());
    harness.put("b", "small");
    harness.runUntilIdle();
    assertEquals(List.of("events 0 @3 x1"), healthy.readAll());
    harness.put("b", "x".repeat(10_000));
    harness.runUntilIdle();
    assertEquals(List.of(), healthy.readAll());

    if (closeHolders) {
      holders.forEach(holder -> holder.stream().close());
      holders.forEach(harness::removeClient);
    }

    harness.checkComplete();
    assertEquals(2, healthy.watcher(0).events.size());
    assertFalse(holders.get(0).stream().delaysOtherStreams());
  }

  @Test
  void budgetIncludesPerEventHeapOverhead() {
    WatchTestHarness harness = new WatchTestHarness(limits(1_024, 1 << 20, 22_500));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", 1_000);
    harness.runUntilIdle();
    WatchStats full = harness.store.stats();
    long heap = full.queuedBytes() + full.pendingEvents() * SendQueueBudget.EVENT_OVERHEAD_BYTES;
    // One client gets 8/9 of the budget.
    assertTrue(heap > 18_000 && heap <= 20_100, full::toString);
    harness.checkComplete();
  }

  @Test
  void queuesGetAShareOfTheHeap() {
    assertEquals(12 << 20, WatchLimits.forHeapSize(256 << 20).maxTotalQueueBytes());
    assertEquals(256 << 20, WatchLimits.forHeapSize(8L << 30).maxTotalQueueBytes());
    long million = 1_000_000 * Watcher.bytes(A);
    assertTrue(
        million <= new MemoryBudget.Heap(2L << 30, ThreadCounts.current()).clientBytes() / 2);
  }

  @Test
  void largeBatchIsNotStarvedByOtherWatchers() {
    for (int bytes : List.of(1_500, 3_500, 5_000)) {
      WatchTestHarness harness = new WatchTestHarness(limits(1_024, 4_096, 1 << 20));
      VerifyingWatchClient stream = harness.newClient();
      stream.create(WatchTestHarness.watch(A, 0));
      stream.create(WatchTestHarness.watch(B, 0));
      harness.runAndRead();
      for (int i = 0; i < 6; i++) {
        harness.put("b", "x".repeat(400));
        harness.runUntilIdle();
      }
      harness.put("a", "x".repeat(bytes));
      int rounds = 0;
      while (stream.watcher(0).events.isEmpty()) {
        harness.put("b", "x".repeat(400));
        harness.runUntilIdle();
        stream.read();
        rounds++;
        assertTrue(rounds < 20, bytes + "-byte batch was starved");
      }
      harness.checkComplete();
      assertEquals(6 + rounds, stream.watcher(1).events.size());
    }
  }

  @Test
  void cancelReleasesReservationForLargeBatch() {
    WatchTestHarness harness = new WatchTestHarness(limits(1_024, 4_096, 1 << 20));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    harness.runAndRead();
    harness.put("b", "1");
    harness.runUntilIdle();
    harness.put("a", "x".repeat(5_000));
    harness.runUntilIdle();
    harness.put("b", "2");
    harness.runUntilIdle();
    stream.cancel(0);
    harness.checkComplete();
    assertEquals(2, stream.watcher(1).events.size());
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
        stream.readAll().stream().sorted().toList());
    harness.put("b", "2");
    harness.checkComplete();
    assertEquals(3, harness.store.stats().synced());
  }

  /** One revision deletes ten keys, and the memory limit fits only one of their previous values. */
  @Test
  void oversizedRevisionCancelsOnlyWatchersThatExceedMemoryLimit() {
    WatchTestHarness harness = withRing(300);
    VerifyingWatchClient stream = harness.newClient();
    KeyRange all = WatchTestHarness.range("a", "z");
    stream.create(WatchTestHarness.watch(all, 0));
    stream.create(withPrevKv(all, false));
    stream.create(withPrevKv(all, false));
    stream.create(withPrevKv(all, true));
    stream.create(withPrevKv(A, false));
    stream.create(withPrevKv(B, false));
    stream.create(withPrevKv(WatchTestHarness.key("z"), false));
    harness.runAndRead();
    InMemoryWatchHistory.Op[] deletions = new InMemoryWatchHistory.Op[10];
    for (int i = 0; i < deletions.length; i++) {
      String key = Character.toString('a' + i);
      harness.put(key, "x".repeat(100));
      deletions[i] = new InMemoryWatchHistory.Op(key, null);
    }
    harness.runAndRead();
    harness.model.maxValueBytes = 150;
    harness.write(deletions);
    harness.runUntilIdle();
    List<String> read = stream.readAll();
    String reason = " @12 etcdserver: response is too large";
    assertEquals(
        List.of("failed 1" + reason, "failed 2" + reason),
        read.stream().filter(message -> message.startsWith("failed")).sorted().toList());
    harness.put("b", "1");
    harness.checkComplete();
    assertEquals(21, stream.watcher(0).events.size());
    assertEquals(11, stream.watcher(3).events.size());
    assertEquals(2, stream.watcher(4).events.size());
    assertEquals(3, stream.watcher(5).events.size());
    assertEquals(5, harness.store.stats().synced());
    stream.cancel(1);
    harness.runUntilIdle();
    assertEquals(List.of("canceled 1 @13"), stream.readAll());
  }

  /**
   * The fragments of a revision must be consecutive, even if the stream has other messages to send.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oversizedRevisionIsStreamedToClientsThatReassembleFragments(boolean requested) {
    WatchTestHarness harness = withRing(300);
    VerifyingWatchClient stream = harness.newClient();
    if (!requested) {
      stream.stream().allowUnrequestedFragments();
    }
    KeyRange all = WatchTestHarness.range("a", "y");
    stream.create(
        new WatchSpec(all, 0, 0, false, false, false, false, requested, WatchOptions.DEFAULT));
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("z"), 0));
    harness.runAndRead();
    harness.model.maxValueBytes = 150;
    InMemoryWatchHistory.Op[] puts = new InMemoryWatchHistory.Op[5];
    Arrays.setAll(puts, i -> new InMemoryWatchHistory.Op("a" + i, "x".repeat(100)));
    harness.write(puts);
    while (stream.stream().sendQueue().bytes() == 0) {
      harness.stepCatchUpWorker();
      harness.stepDispatcher();
    }
    assertEquals(List.of("fragment 0 x2"), stream.readAll());
    harness.put("z", "1");
    stream.create(WatchTestHarness.watch(B, 0));
    harness.stepDispatcher();
    assertEquals(List.of(), stream.readAll());
    harness.runUntilIdle();
    assertEquals(List.of("fragment 0 x2", "events 0 @2 x5", "created 2 @3"), stream.readAll());
    harness.checkComplete();
    assertEquals(1, stream.watcher(1).events.size());
  }

  /** The revision is read in several fragments, and its 20 events take 2,380 bytes. */
  @ParameterizedTest
  @ValueSource(ints = {2_379, 2_380})
  void oversizedRevisionIsOneResponseIfItsEncodedEventsFit(int maxResponseBytes) {
    WatchTestHarness harness = withRing(300);
    harness.model.maxValueBytes = 150;
    harness.model.maxResponseBytes = maxResponseBytes;
    InMemoryWatchHistory.Op[] puts = new InMemoryWatchHistory.Op[20];
    Arrays.setAll(puts, i -> new InMemoryWatchHistory.Op("key" + (10 + i), "x".repeat(100)));
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(WatchTestHarness.range("a", "z"), 0));
    harness.runAndRead();
    assertEquals(List.of(), stream.readAll());
    harness.write(puts);
    harness.runUntilIdle();
    assertEquals(
        List.of(
            maxResponseBytes == 2_380
                ? "events 0 @2 x20"
                : "failed 0 @2 etcdserver: response is too large"),
        stream.readAll());
    harness.put("b", "1");
    harness.checkComplete();
  }

  /** The history skips some of the preceding revisions and returns others as empty batches. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3, 4, 12})
  void oversizedRevisionCancelsWatcherAfterDeliveringEarlierEvents(int unwatchedRevisions) {
    WatchTestHarness harness = withRing(300);
    harness.put("a", "1");
    harness.putRepeatedly("z", unwatchedRevisions);
    harness.put("a", "x".repeat(400));
    harness.put("b", "1");
    harness.model.maxValueBytes = 150;
    VerifyingWatchClient stream = harness.newClient();
    stream.create(WatchTestHarness.watch(A, 2));
    stream.create(WatchTestHarness.watch(B, 2));
    harness.runUntilIdle();
    assertEquals(
        List.of("failed 0 @" + (unwatchedRevisions + 4) + " etcdserver: response is too large"),
        stream.readAll().stream().filter(message -> message.startsWith("failed")).toList());
    harness.checkComplete();
    assertEquals(1, stream.watcher(0).events.size());
    assertEquals(1, stream.watcher(1).events.size());
  }

  /** Every range contains all 30 keys, and one iteration is limited to 1,024 matches. */
  @ParameterizedTest
  @ValueSource(ints = {34, 35, 200})
  void overlappingRangesAreMatchedIncrementally(int ranges) {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20, 1 << 24));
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

  private static WatchSpec withPrevKv(KeyRange range, boolean noDelete) {
    return new WatchSpec(range, 0, 0, false, false, noDelete, true, false, WatchOptions.DEFAULT);
  }

  @Test
  void watchersWithCloseMinRevsShareOneScan() {
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20, 1 << 24));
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
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20, 1 << 24));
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
    WatchTestHarness harness = new WatchTestHarness(limits(16, 1 << 20, 1 << 20));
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
    WatchTestHarness harness = new WatchTestHarness(limits(16, 4_096, 1 << 20));
    VerifyingWatchClient live = harness.newClient();
    live.create(WatchTestHarness.watch(B, 0));
    VerifyingWatchClient slow = harness.newClient();
    slow.create(WatchTestHarness.watch(A, 0));
    harness.runAndRead();
    harness.putRepeatedly("a", 100);
    harness.runUntilIdle();
    harness.compact(101);
    harness.advanceClock(Duration.ofSeconds(30));
    harness.runUntilIdle();
    assertEquals(1, harness.store.stats().watchers());
    // Events queued before the compaction are still delivered, followed by the cancellation.
    List<String> read = slow.readAll();
    assertEquals("compacted 0 101", read.get(read.size() - 1));
    harness.put("b", "1");
    harness.runUntilIdle();
    assertEquals(List.of("events 0 @102 x1"), live.readAll());
  }
}
