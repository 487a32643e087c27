package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchLimits;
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

/** Falling behind and catching up: bounds, fairness and what is read how often. */
final class SlowWatcherTest {
  private static final KeyRange A = WatchTestHarness.key("a");
  private static final KeyRange B = WatchTestHarness.key("b");

  private static WatchTestHarness withRing(long bytes) {
    return new WatchTestHarness(
        new WatchLimits(
            bytes, 16, 1 << 20, 1 << 20, 1 << 24, 1_024, 5, 600, Duration.ofSeconds(1)));
  }

  private static WatchLimits limits(int ringRevisions, long streamBytes, long serverBytes) {
    return new WatchLimits(
        1 << 20,
        ringRevisions,
        streamBytes,
        serverBytes,
        1 << 24,
        1_024,
        5,
        600,
        Duration.ofSeconds(1));
  }

  @Test
  void catchUpListsEndAtRevisionBordersWithinTheirBounds() {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 1 << 20, 1 << 20));
    VerifyingWatchClient stream = rig.open();
    for (int i = 0; i < 9; i++) {
      rig.write(new InMemoryWatchHistory.Op("a", "1"), new InMemoryWatchHistory.Op("aa", "1"));
    }
    rig.put("a", "x".repeat(900));
    rig.put("a", "x".repeat(900));
    rig.put("a", "x".repeat(5_000)); // larger than a list may be: goes alone
    rig.put("a", "1");
    rig.puts("z", 40);
    rig.turn();
    stream.create(WatchTestHarness.watch(WatchTestHarness.range("a", "b"), 1));
    rig.run();
    assertEquals(
        List.of(
            "created 0 @54",
            // Two lists of catching up, as both wait and are small.
            "events 0 @10 x18",
            "events 0 @11 x1",
            "events 0 @12 x1",
            "events 0 @13 x1",
            // Read to the end: nothing else matches, so the header is the present revision.
            "events 0 @54 x1"),
        stream.readAll());
  }

  @Test
  void revisionsOfOneTurnAreOneList() {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 1 << 20, 1 << 20));
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 4));
    rig.runAndRead();
    rig.puts("a", 3);
    rig.put("b", "1");
    rig.turn();
    assertEquals("events 1 @5 x1", stream.read());
    assertEquals("events 0 @5 x3", stream.read());
    rig.checkComplete();
  }

  @Test
  void listsThatWaitTogetherGoOutAsOneUpToABound() {
    WatchTestHarness roomy = new WatchTestHarness(WatchLimits.defaults());
    VerifyingWatchClient probe = roomy.open();
    probe.create(WatchTestHarness.watch(A, 0));
    roomy.runAndRead();
    for (int i = 0; i < 5; i++) {
      roomy.put("a", "x".repeat(10_000)); // three of them are below 32 KiB, four are not
      roomy.run();
    }
    probe.progress();
    roomy.run();
    roomy.put("a", "1");
    roomy.run();
    roomy.put("a", "2");
    roomy.run();
    assertEquals(
        List.of("events 0 @4 x3", "events 0 @6 x2", "progress -1 @6", "events 0 @8 x2"),
        probe.readAll());
  }

  @Test
  void aVictimComesBackThroughTheRingAlone() {
    WatchTestHarness rig = new WatchTestHarness(limits(1_024, 4_096, 1 << 20));
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    rig.runAndRead();
    rig.puts("a", 200);
    rig.run();
    WatchStats full = rig.store.gauges();
    assertEquals(List.of(0, 0, 1), List.of(full.synced(), full.unsynced(), full.victims()));
    assertTrue(full.queuedBytes() <= 4_096);
    while (rig.store.gauges().queuedBytes() > 2_048) {
      assertEquals(0, rig.turn(), "nothing to do before the queue is below half");
      stream.read();
    }
    rig.checkComplete();
    assertEquals(200, stream.seen(0).events.size());
    assertEquals(0, rig.store.gauges().diskRevisions());
    assertEquals(1, rig.store.gauges().synced());
  }

  @Test
  void theSlowestAreNamedOldestFirst() {
    WatchTestHarness rig = new WatchTestHarness(limits(1_024, 4_096, 1 << 20));
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    rig.runAndRead();
    rig.puts("a", 200);
    rig.run(); // nobody reads: the stream is full
    var first = rig.store.slowest();
    var second = rig.store.slowest();
    rig.turn();
    assertSame(first, second, "one question is open at a time");
    SlowWatcherInfo victim = first.join().get(0);
    assertEquals(1, first.join().size());
    assertEquals(new SlowWatcherInfo(0, "test", A, true, victim.nextRevision()), victim);
    assertTrue(victim.nextRevision() > 1 && victim.nextRevision() < 202, victim::toString);
    rig.runAndRead();
    var nobody = rig.store.slowest();
    rig.turn();
    assertEquals(List.of(), nobody.join());
  }

  @Test
  void aHeavyWatcherDoesNotPushOutALightOne() {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 4_096, 1 << 20));
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    rig.runAndRead();
    rig.puts("a", 100);
    rig.run();
    rig.put("b", "1");
    rig.run();
    WatchStats now = rig.store.gauges();
    assertEquals(List.of(1, 1), List.of(now.victims(), now.synced()));
    rig.checkComplete();
  }

  @Test
  void watchersTakeTurnsOfSomeBytes() {
    WatchTestHarness rig = new WatchTestHarness(limits(1_024, 1 << 20, 1 << 20));
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    rig.runAndRead();
    for (int i = 0; i < 50; i++) {
      rig.put("a", "x".repeat(10_000));
    }
    rig.put("b", "1");
    rig.run();
    List<String> read = stream.readAll();
    assertEquals(7, read.indexOf("events 1 @52 x1"), "after 64 KiB of the other");
    assertEquals(51, read.size());
  }

  @Test
  void aFullServerStillServesStreamsWithNothingQueued() {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 4_096, 8_192));
    List<VerifyingWatchClient> stalled = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      stalled.add(rig.open());
      stalled.get(i).create(WatchTestHarness.watch(A, 0));
    }
    rig.runAndRead();
    rig.puts("a", 100);
    rig.run();
    long bound = 8_192 + 20 * (1_024 + WatchSendQueue.MESSAGE_BYTES);
    assertTrue(rig.store.gauges().queuedBytes() <= bound, () -> rig.store.gauges().toString());
    VerifyingWatchClient healthy = rig.open();
    healthy.create(WatchTestHarness.watch(B, 0));
    rig.run();
    assertEquals(List.of("created 0 @101"), healthy.readAll());
    rig.put("b", "1");
    rig.run();
    assertEquals(List.of("events 0 @102 x1"), healthy.readAll());
    rig.checkComplete();
  }

  @Test
  void aFullServerQueuesNothingMoreForClientsThatHaveStoppedReading() {
    WatchTestHarness rig = new WatchTestHarness(limits(64, 4_096, 8_192));
    List<VerifyingWatchClient> stopped = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      stopped.add(rig.open());
      stopped.get(i).create(WatchTestHarness.watch(A, 0));
    }
    rig.runAndRead();
    rig.put("a", "x".repeat(900));
    rig.run();
    // Each transport takes one more message and then no other.
    stopped.forEach(stream -> assertEquals("events 0 @2 x1", stream.read()));
    for (int i = 0; i < 20; i++) {
      rig.put("a", "x".repeat(900));
      rig.run();
    }
    assertTrue(rig.store.gauges().queuedBytes() <= 8_192, () -> rig.store.gauges().toString());
    rig.checkComplete();
    stopped.forEach(stream -> assertEquals(21, stream.seen(0).events.size()));
  }

  /** Their transports are ready, but have no room for so large a list. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void listsThatOwnersLeaveWaitingAreBounded(boolean holdersEnd) {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 1 << 20, 40_000));
    rig.put("a", "x".repeat(10_000));
    rig.run();
    List<VerifyingWatchClient> holders = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      VerifyingWatchClient holder = rig.open();
      holders.add(holder);
      holder.create(WatchTestHarness.watch(A, 1));
      rig.turn();
      while (holder.read(size -> false) != null) {}
      rig.run();
    }
    assertTrue(rig.store.gauges().queuedBytes() < 71_000, () -> rig.store.gauges().toString());
    assertTrue(rig.store.isShortOfRoom());
    VerifyingWatchClient healthy = rig.open();
    healthy.create(WatchTestHarness.watch(B, 0));
    rig.run();
    assertEquals(List.of("created 0 @2"), healthy.readAll());
    rig.put("b", "small");
    rig.run();
    assertEquals(List.of("events 0 @3 x1"), healthy.readAll());
    rig.put("b", "x".repeat(10_000));
    rig.run();
    assertEquals(List.of(), healthy.readAll());

    if (holdersEnd) {
      holders.forEach(holder -> holder.stream().close());
      holders.forEach(rig::forget);
    }

    rig.checkComplete();
    assertEquals(2, healthy.seen(0).events.size());
    assertFalse(rig.store.isShortOfRoom());
  }

  @Test
  void smallEventsCountWithWhatTheyCostOnTheHeap() {
    WatchTestHarness rig = new WatchTestHarness(limits(1_024, 1 << 20, 20_000));
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    rig.runAndRead();
    rig.puts("a", 1_000);
    rig.run();
    WatchStats full = rig.store.gauges();
    long heap = full.queuedBytes() + full.pendingEvents() * SendQueueBudget.EVENT_BYTES;
    assertTrue(heap > 18_000 && heap <= 20_000, full::toString);
    rig.checkComplete();
  }

  @Test
  void queuesGetAShareOfTheHeap() {
    assertEquals(64 << 20, WatchLimits.ofHeap(256 << 20).serverQueueBytesMax());
    assertEquals(256 << 20, WatchLimits.ofHeap(8L << 30).serverQueueBytesMax());
    long million = 1_000_000 * Watcher.bytes(WatchTestHarness.key("registry/pods/123456"));
    assertTrue(million <= WatchLimits.ofHeap(1 << 30).watcherBytesMax());
  }

  @Test
  void aLargeListIsNotKeptOutByBusySiblings() {
    for (int bytes : List.of(1_500, 3_500, 5_000)) {
      WatchTestHarness rig = new WatchTestHarness(limits(1_024, 4_096, 1 << 20));
      VerifyingWatchClient stream = rig.open();
      stream.create(WatchTestHarness.watch(A, 0));
      stream.create(WatchTestHarness.watch(B, 0));
      rig.runAndRead();
      for (int i = 0; i < 6; i++) {
        rig.put("b", "x".repeat(400));
        rig.run();
      }
      rig.put("a", "x".repeat(bytes));
      int rounds = 0;
      while (stream.seen(0).events.isEmpty()) {
        rig.put("b", "x".repeat(400));
        rig.run();
        stream.read();
        rounds++;
        assertTrue(rounds < 20, bytes + " bytes starve");
      }
      rig.checkComplete();
      assertEquals(6 + rounds, stream.seen(1).events.size());
    }
  }

  @Test
  void aCancelledWatcherWithALargeListMakesWay() {
    WatchTestHarness rig = new WatchTestHarness(limits(1_024, 4_096, 1 << 20));
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    rig.runAndRead();
    rig.put("b", "1");
    rig.run();
    rig.put("a", "x".repeat(5_000));
    rig.run();
    rig.put("b", "2");
    rig.run();
    stream.cancel(0);
    rig.checkComplete();
    assertEquals(2, stream.seen(1).events.size());
  }

  @Test
  void aRevisionLargerThanTheRingIsReadFromTheStore() {
    WatchTestHarness rig = withRing(2_000);
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    rig.runAndRead();
    rig.put("a", "1");
    rig.put("a", "x".repeat(5_000));
    assertTrue(rig.store.gauges().ringBytes() < 2_000);
    rig.put("a", "2");
    rig.checkComplete();
    assertEquals(3, stream.seen(0).events.size());
    assertEquals(1, rig.store.gauges().synced());
  }

  @Test
  void aRevisionLargerThanTheRingConcernsThoseAloneThatWatchItsKeys() {
    WatchTestHarness rig = withRing(2_000);
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    stream.create(WatchTestHarness.watch(WatchTestHarness.range("aa", "c"), 0));
    rig.runAndRead();
    rig.put("b", "1");
    rig.put("a", "x".repeat(5_000));
    rig.put("a", "1");
    rig.compact(4); // before the dispatcher had its turn
    rig.run();
    assertEquals(
        List.of("compacted 0 4", "events 1 @2 x1", "events 2 @2 x1"),
        stream.readAll().stream().sorted().toList());
    rig.put("b", "2");
    rig.checkComplete();
    assertEquals(2, rig.store.gauges().synced());
  }

  /** One deletion of ten keys, of whose values a member can hold one. */
  @Test
  void aRevisionTooLargeForTheMemberEndsThoseAloneThatWantTooMuchOfIt() {
    WatchTestHarness rig = withRing(300);
    VerifyingWatchClient stream = rig.open();
    KeyRange all = WatchTestHarness.range("a", "z");
    stream.create(WatchTestHarness.watch(all, 0));
    stream.create(withPrevious(all, false));
    stream.create(withPrevious(all, false));
    stream.create(withPrevious(all, true));
    stream.create(withPrevious(A, false));
    stream.create(withPrevious(B, false));
    stream.create(withPrevious(WatchTestHarness.key("z"), false));
    rig.runAndRead();
    InMemoryWatchHistory.Op[] deletions = new InMemoryWatchHistory.Op[10];
    for (int i = 0; i < deletions.length; i++) {
      String key = Character.toString('a' + i);
      rig.put(key, "x".repeat(100));
      deletions[i] = new InMemoryWatchHistory.Op(key, null);
    }
    rig.runAndRead();
    rig.model.valueBytesMax = 150;
    rig.write(deletions);
    rig.run();
    List<String> read = stream.readAll();
    String reason = " @12 etcdserver: response is too large";
    assertEquals(
        List.of("failed 1" + reason, "failed 2" + reason),
        read.stream().filter(message -> message.startsWith("failed")).sorted().toList());
    rig.put("b", "1");
    rig.checkComplete();
    assertEquals(21, stream.seen(0).events.size());
    assertEquals(11, stream.seen(3).events.size());
    assertEquals(2, stream.seen(4).events.size());
    assertEquals(3, stream.seen(5).events.size());
    assertEquals(5, rig.store.gauges().synced());
    stream.cancel(1);
    rig.run();
    assertEquals(List.of("canceled 1 @13"), stream.readAll());
  }

  /** Of the revisions before it, some are left out by the history and some come empty. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3, 4, 12})
  void aRevisionTooLargeBehindNobodysEndsItsWatcherAfterAllBeforeIt(int nobodys) {
    WatchTestHarness rig = withRing(300);
    rig.put("a", "1");
    rig.puts("z", nobodys);
    rig.put("a", "x".repeat(400));
    rig.put("b", "1");
    rig.model.valueBytesMax = 150;
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 2));
    stream.create(WatchTestHarness.watch(B, 2));
    rig.run();
    assertEquals(
        List.of("failed 0 @" + (nobodys + 4) + " etcdserver: response is too large"),
        stream.readAll().stream().filter(message -> message.startsWith("failed")).toList());
    rig.checkComplete();
    assertEquals(1, stream.seen(0).events.size());
    assertEquals(1, stream.seen(1).events.size());
  }

  /** Each range has all thirty keys; a turn may take 1,024 matches. */
  @ParameterizedTest
  @ValueSource(ints = {34, 35, 200})
  void overlappingRangesAreMatchedInPortions(int ranges) {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 1 << 20, 1 << 24));
    VerifyingWatchClient stream = rig.open();
    for (int i = 0; i < ranges; i++) {
      stream.create(WatchTestHarness.watch(WatchTestHarness.range("k", "l" + i), 0));
    }
    stream.create(WatchTestHarness.watch(A, 0));
    rig.runAndRead();
    InMemoryWatchHistory.Op[] puts = new InMemoryWatchHistory.Op[30];
    Arrays.setAll(puts, i -> new InMemoryWatchHistory.Op("k" + i, "v"));
    rig.write(puts);
    rig.put("a", "1");
    rig.write(puts);
    long largestTurn = 0;
    for (long before = 0; rig.turn() + rig.cursorTurn() > 0; ) {
      long queued = rig.store.gauges().pendingEvents();
      largestTurn = Math.max(largestTurn, queued - before);
      before = queued;
    }
    // A turn finishes one stretch, goes on live, and reads one stretch itself.
    assertTrue(largestTurn <= 3 * 1_024, "events in one turn: " + largestTurn);
    rig.checkComplete();
    for (int i = 0; i < ranges; i++) {
      assertEquals(60, stream.seen(i).events.size());
    }
    assertEquals(1, stream.seen(ranges).events.size());
    assertEquals(ranges + 1, rig.store.gauges().synced());
  }

  private static WatchSpec withPrevious(KeyRange range, boolean noDelete) {
    return new WatchSpec(range, 0, 0, false, false, noDelete, true, false);
  }

  @Test
  void watchersWithNearCursorsShareOneScan() {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 1 << 20, 1 << 24));
    List<VerifyingWatchClient> streams = new ArrayList<>();
    rig.puts("a", 1_000);
    rig.turn();
    while (rig.turn() > 0) {}
    for (int i = 0; i < 100; i++) {
      VerifyingWatchClient stream = rig.open();
      streams.add(stream);
      stream.create(WatchTestHarness.watch(A, 2 + i % 3));
    }
    rig.checkComplete();
    // The first stretch is handed out for whoever is in line; from then on they go together.
    assertTrue(rig.store.gauges().diskRevisions() < 1_100, () -> rig.store.gauges().toString());
    streams.forEach(stream -> assertTrue(stream.seen(0).events.size() >= 998));
  }

  @Test
  void aWatcherThatIsFarBehindDoesNotHoldUpLiveOnes() {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 1 << 20, 1 << 24));
    VerifyingWatchClient behind = rig.open();
    VerifyingWatchClient live = rig.open();
    live.create(WatchTestHarness.watch(B, 0));
    rig.run();
    live.readAll();
    rig.puts("a", 500);
    rig.run();
    behind.create(WatchTestHarness.watch(A, 1));
    rig.turn(); // handed to a cursor thread, which doesn't run
    rig.put("b", "1");
    rig.turn();
    assertEquals("events 0 @502 x1", live.read());
    rig.checkComplete();
  }

  @Test
  void overrunOfTheRingIsReadFromTheStore() {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 1 << 20, 1 << 20));
    VerifyingWatchClient stream = rig.open();
    stream.create(WatchTestHarness.watch(A, 0));
    rig.runAndRead();
    rig.puts("a", 100); // the dispatcher had no turn meanwhile
    rig.turn();
    assertEquals(1, rig.store.gauges().unsynced());
    rig.checkComplete();
    assertEquals(100, stream.seen(0).events.size());
    assertTrue(rig.store.gauges().diskRevisions() > 80);
  }

  @Test
  void compactionLooksAtLaggingWatchersOnly() {
    WatchTestHarness rig = new WatchTestHarness(limits(16, 4_096, 1 << 20));
    VerifyingWatchClient live = rig.open();
    live.create(WatchTestHarness.watch(B, 0));
    VerifyingWatchClient slow = rig.open();
    slow.create(WatchTestHarness.watch(A, 0));
    rig.runAndRead();
    rig.puts("a", 100);
    rig.run();
    rig.compact(101);
    rig.run();
    assertEquals(1, rig.store.gauges().watchers());
    // What was queued before stays true and is delivered, then the end.
    List<String> read = slow.readAll();
    assertEquals("compacted 0 101", read.get(read.size() - 1));
    rig.put("b", "1");
    rig.run();
    assertEquals(List.of("events 0 @102 x1"), live.readAll());
  }
}
