package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests messages that are sent in parts, and revisions that are too large to load. */
final class LargeMessageTest {
  private static final KeyRange KEYS = WatchTestHarness.range("k", "l");
  private static final int KEY_COUNT = 20;

  /** The ring has room for no revision with all keys, and the history loads no such revision. */
  private static WatchTestHarness unloadable(int shards) {
    WatchTestHarness harness =
        new WatchTestHarness(
            new WatchLimits(
                300, 16, 1 << 20, 1 << 20, 1_024, 5, 600, Duration.ofSeconds(1), Duration.ZERO),
            new InMemoryWatchHistory(),
            shards);
    harness.model.maxValueBytes = 150;
    return harness;
  }

  private static WatchTestHarness harness(boolean loadable) {
    return loadable ? new WatchTestHarness(WatchTestHarness.SMALL_LIMITS) : unloadable(1);
  }

  private static void writeAllKeys(WatchTestHarness harness) {
    harness.write(
        IntStream.range(10, 10 + KEY_COUNT)
            .mapToObj(i -> new InMemoryWatchHistory.Op("k" + i, "x".repeat(100)))
            .toArray(InMemoryWatchHistory.Op[]::new));
    harness.runUntilIdle();
  }

  private static VerifyingWatchClient watch(WatchTestHarness harness, boolean fragment) {
    VerifyingWatchClient client = harness.newClient();
    client.create(
        new WatchSpec(KEYS, 0, 0, false, false, false, true, fragment, WatchOptions.DEFAULT));
    harness.runAndRead();
    return client;
  }

  private static void readHalfAMessage(VerifyingWatchClient client) {
    assertEquals(VerifyingWatchClient.PART, client.read(50));
    assertEquals(VerifyingWatchClient.PART, client.read(50));
  }

  @ParameterizedTest
  @CsvSource({"true, false", "true, true", "false, false", "false, true"})
  void messageContinuesAtTheSameByteAfterEachEviction(boolean loadable, boolean fragment) {
    WatchTestHarness harness = harness(loadable);
    writeAllKeys(harness);
    VerifyingWatchClient client = watch(harness, fragment);
    writeAllKeys(harness);

    while (client.responseRevisions.isEmpty()) {
      harness.evictCachedEvents();
      while (client.read(37) == null) {
        harness.runUntilIdle();
      }
      harness.runUntilIdle();
    }

    harness.checkComplete();
    assertEquals(KEY_COUNT, client.watcher(0).events.size());
    assertTrue(harness.store.stats().victimTransitions() > KEY_COUNT);
  }

  @Test
  void unfinishedMessageKeepsNoEvictedEventsOnTheHeap() {
    WatchLimits withoutSharedChunks =
        new WatchLimits(300, 16, 2, 1 << 20, 1_024, 5, 600, Duration.ofSeconds(1), Duration.ZERO);
    WatchTestHarness harness = new WatchTestHarness(withoutSharedChunks);
    VerifyingWatchClient client = watch(harness, false);
    harness.put("k", "x".repeat(2 << 20));
    harness.runUntilIdle();
    readHalfAMessage(client);
    List<Watcher> watchers = new ArrayList<>();
    client.stream().watchers.forEach(watchers::add);
    var event = new WeakReference<>(Objects.requireNonNull(watchers.get(0).pending).event());

    harness.evictCachedEvents();
    System.gc();

    assertNull(event.get());
    assertEquals(List.of("events 0 @2 x1"), harness.runAndRead(client));
  }

  @Test
  void watchersOfAllShardsShareTheReadOfALargeRevision() {
    WatchTestHarness harness = unloadable(3);
    List<VerifyingWatchClient> clients =
        Stream.generate(() -> watch(harness, false)).limit(30).toList();
    writeAllKeys(harness);

    clients.forEach(client -> assertEquals(List.of("events 0 @2 x20"), harness.runAndRead(client)));

    assertEquals(KEY_COUNT / 2, harness.model.chunkReads);
    assertEquals(3, harness.store.stats().revisionsReadFromDisk(), "one for each shard");
  }

  @Test
  void eachWatcherOfALargeRevisionGetsItsOwnEvents() {
    WatchTestHarness harness = unloadable(1);
    writeAllKeys(harness);
    VerifyingWatchClient client = watch(harness, false);
    client.create(WatchTestHarness.watch(KEYS, 0));
    client.create(WatchTestHarness.watch(WatchTestHarness.range("k15", "k25"), 0));
    client.create(WatchTestHarness.watch(WatchTestHarness.key("k12"), 0));
    client.create(WatchTestHarness.watch(WatchTestHarness.key("z"), 0));
    harness.runAndRead();
    writeAllKeys(harness);

    assertEquals(
        List.of("events 0 @3 x20", "events 1 @3 x20", "events 2 @3 x10", "events 3 @3 x1"),
        harness.runAndRead(client).stream().sorted().toList());
    assertEquals(5, harness.store.stats().synced());
  }

  /** The history skips some of the preceding revisions and returns others as empty batches. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3, 4, 12})
  void largeRevisionFollowsEarlierEvents(int unwatchedRevisions) {
    WatchTestHarness harness = unloadable(1);
    harness.put("k", "1");
    harness.putRepeatedly("z", unwatchedRevisions);
    writeAllKeys(harness);
    harness.put("k", "2");
    VerifyingWatchClient client = harness.newClient();
    client.create(WatchTestHarness.watch(KEYS, 2));
    harness.checkComplete();
    assertEquals(KEY_COUNT + 2, client.watcher(0).events.size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void nothingComesBetweenThePartsOfAMessage(boolean loadable) {
    WatchTestHarness harness = harness(loadable);
    VerifyingWatchClient client = watch(harness, false);
    writeAllKeys(harness);
    readHalfAMessage(client);

    client.create(WatchTestHarness.watch(WatchTestHarness.key("z"), 0));
    client.cancel(0);

    assertFalse(client.stream().acceptsRequests());
    harness.evictCachedEvents();
    assertEquals(
        List.of("events 0 @2 x20", "created 1 @2", "canceled 0 @2"), harness.runAndRead(client));
    assertTrue(client.stream().acceptsRequests());
  }

  /** A compaction at the message's own revision removes only its previous values. */
  @ParameterizedTest
  @CsvSource({"true, 3", "true, 4", "false, 3", "false, 4"})
  void streamIsAbortedOnlyIfTheRestOfAMessageHasExpired(boolean loadable, int compactRevision) {
    for (boolean expired : List.of(false, true)) {
      WatchTestHarness harness = harness(loadable);
      writeAllKeys(harness);
      VerifyingWatchClient client = watch(harness, false);
      writeAllKeys(harness);
      readHalfAMessage(client);
      harness.put("z", "1");
      harness.compact(compactRevision);
      harness.evictCachedEvents();
      harness.advanceClock(expired ? WatchTestHarness.PIN_LIFETIME : Duration.ZERO);

      assertEquals(List.of(expired ? "aborted @3" : "events 0 @3 x20"), harness.runAndRead(client));
    }
  }
}
