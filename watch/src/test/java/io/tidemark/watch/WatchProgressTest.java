package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests requested and periodic progress notifications. */
final class WatchProgressTest {
  private static final KeyRange A = WatchTestHarness.key("a");
  private static final KeyRange B = WatchTestHarness.key("b");

  private final WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
  private final VerifyingWatchClient stream = harness.newClient();

  private List<String> responses() {
    harness.runUntilIdle();
    return stream.readAll();
  }

  private static WatchSpec withProgressNotify(KeyRange range, long start, long id) {
    return new WatchSpec(range, start, id, true, false, false, false, false, WatchOptions.DEFAULT);
  }

  @Test
  void streamWithoutWatchersGetsNoProgress() {
    stream.progress();
    assertEquals(List.of(), responses());
  }

  @Test
  void progressAllFollowsQueuedEventsWhenAllWatchersAreSynced() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(B, 0));
    responses();
    harness.put("a", "1");
    harness.put("c", "1");
    harness.stepDispatcher();
    stream.progress();
    assertEquals(List.of("events 0 @2 x1", "progress -1 @3"), responses());
  }

  @Test
  void progressCoversRevisionsThatAreReadableButNotNotified() {
    stream.create(WatchTestHarness.watch(A, 0));
    responses();
    harness.put("b", "1");
    RevisionBatch unpublished = harness.model.write(List.of(new InMemoryWatchHistory.Op("a", "1")));
    stream.progress();
    assertEquals(List.of(), responses());
    assertFalse(stream.stream().acceptsRequests());
    harness.store.notify(List.of(Objects.requireNonNull(unpublished)));
    assertEquals(List.of("events 0 @3 x1", "progress -1 @3"), responses());
    assertTrue(stream.stream().acceptsRequests());
  }

  @Test
  void noProgressUntilCreatedRevisionIsNotified() {
    harness.model.write(
        // This revision is readable, but not yet published.
        List.of(new InMemoryWatchHistory.Op("a", "1")));
    stream.create(WatchTestHarness.watch(A, 0));
    stream.progress();
    assertEquals(List.of("created 0 @2"), responses());
  }

  @Test
  void futureWatcherSuppressesProgressAllButNotPerWatcherProgress() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 4));
    responses();
    stream.progress();
    assertEquals(List.of("progress 0 @1"), responses());
    harness.put("b", "1");
    harness.put("b", "2");
    harness.advanceClock(Duration.ofMillis(100));
    harness.runUntilIdle();
    stream.progress();
    assertEquals(List.of("progress 0 @3"), responses());
    harness.put("b", "3");
    harness.runUntilIdle();
    stream.progress();
    assertEquals(List.of("progress -1 @4"), responses());
  }

  @Test
  void perWatcherProgressIsRateLimited() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 100));
    responses();
    stream.progress();
    stream.progress();
    assertEquals(List.of("progress 0 @1"), responses());
    harness.advanceClock(Duration.ofMillis(99));
    stream.progress();
    assertEquals(List.of(), responses());
    harness.advanceClock(Duration.ofMillis(1));
    stream.progress();
    assertEquals(List.of("progress 0 @1"), responses());
  }

  @Test
  void canceledFutureWatcherDoesNotSuppressProgressAll() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 100));
    stream.cancel(1);
    responses();
    stream.progress();
    assertEquals(List.of("progress -1 @1"), responses());
  }

  @Test
  void compactedWatcherNeitherGetsNorSuppressesProgress() {
    harness.putRepeatedly("b", 5);
    harness.compact(4);
    stream.create(WatchTestHarness.watch(A, 2));
    responses();
    stream.progress();
    assertEquals(List.of(), responses());
    stream.create(WatchTestHarness.watch(A, 0));
    responses();
    stream.progress();
    assertEquals(List.of("progress -1 @6"), responses());
  }

  /** The harness's clock overflows within the first interval. */
  @Test
  void perWatcherProgressIsRateLimitedAcrossClockOverflow() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 100));
    responses();
    stream.progress();
    assertEquals(List.of("progress 0 @1"), responses());
    stream.progress();
    assertEquals(List.of(), responses());
    harness.advanceClock(Duration.ofMillis(99));
    stream.progress();
    assertEquals(List.of(), responses());
    harness.advanceClock(Duration.ofMillis(1));
    stream.progress();
    assertEquals(List.of("progress 0 @1"), responses());
  }

  @Test
  void everyRequestGetsAResponse() {
    stream.create(WatchTestHarness.watch(A, 0));
    responses();
    for (int i = 0; i < 50; i++) {
      harness.put("b", "1");
      harness.stepDispatcher();
      stream.progress();
      harness.stepDispatcher();
    }
    assertEquals(
        IntStream.rangeClosed(2, 51).mapToObj(revision -> "progress -1 @" + revision).toList(),
        responses());
  }

  @Test
  void everyRequestBehindEventsGetsAResponse() {
    stream.create(WatchTestHarness.watch(A, 0));
    responses();
    harness.put("a", "1");
    for (int i = 0; i < 50; i++) {
      harness.put("b", "1");
      harness.stepDispatcher();
      stream.progress();
      harness.stepDispatcher();
    }
    assertEquals("events 0 @2 x1", stream.read());
    assertEquals(
        IntStream.rangeClosed(3, 52).mapToObj(i -> "progress -1 @" + i).toList(), responses());
  }

  @Test
  void queuedProgressAllWaitsForANewWatcher() {
    harness.put("b", "old");
    harness.runUntilIdle();
    stream.create(WatchTestHarness.watch(A, 0));
    responses();
    harness.put("a", "1");
    harness.stepDispatcher();
    stream.progress();
    // This watcher's event at revision 2 follows its created response.
    stream.create(WatchTestHarness.watch(B, 1));
    assertEquals(
        List.of("created 1 @3", "events 0 @3 x1", "events 1 @3 x1", "progress -1 @3"), responses());
  }

  @Test
  void progressAllAtHeadOfQueuePrecedesNextCreated() {
    stream.create(WatchTestHarness.watch(A, 0));
    responses();
    stream.progress();
    stream.create(WatchTestHarness.watch(B, 1));
    assertEquals(List.of("progress -1 @1", "created 1 @1"), responses());
  }

  @Test
  void periodicProgressArrivesWithinIntervalPlusJitterIfRequested() {
    stream.create(withProgressNotify(A, 0, 1));
    stream.create(WatchTestHarness.watch(A, 0, 2));
    responses();
    harness.put("b", "1");
    harness.advanceClock(Duration.ofMillis(999));
    assertEquals(List.of(), responses());
    harness.advanceClock(Duration.ofMillis(102));
    assertEquals(List.of("progress 1 @2"), responses());
    harness.advanceClock(Duration.ofMillis(1_101));
    assertEquals(List.of("progress 1 @2"), responses());
  }

  @Test
  void periodicProgressDoesNotOvertakeOlderProgressAll() {
    stream.create(withProgressNotify(A, 0, 1));
    responses();
    harness.advanceClock(Duration.ofMillis(1_101));
    harness.runUntilIdle();
    stream.progress();
    harness.runUntilIdle();
    harness.put("b", "1");
    harness.advanceClock(Duration.ofMillis(1_101));
    assertEquals(List.of("progress -1 @1", "progress 1 @2"), responses());
  }

  @Test
  void progressAllWaitsForEventsThatWereEvicted() {
    stream.create(WatchTestHarness.watch(A, 0));
    responses();
    harness.put("a", "1");
    harness.runUntilIdle();
    stream.progress();
    harness.evictCachedEvents();
    assertEquals(List.of("events 0 @2 x1", "progress -1 @2"), harness.runAndRead(stream));
  }

  @Test
  void eventsSinceTheLastTickSkipOneTick() {
    stream.create(withProgressNotify(A, 0, 1));
    responses();
    harness.put("a", "1");
    responses();
    harness.advanceClock(Duration.ofMillis(1_101));
    assertEquals(List.of(), responses());
    harness.advanceClock(Duration.ofMillis(1_101));
    assertEquals(List.of("progress 1 @2"), responses());
  }

  @Test
  void periodicProgressIgnoresFiltersAndWaitsForStartRevision() {
    stream.create(new WatchSpec(A, 0, 1, true, true, true, false, false, WatchOptions.DEFAULT));
    stream.create(withProgressNotify(A, 3, 2));
    responses();
    harness.put("a", "1");
    harness.advanceClock(Duration.ofMillis(1_101));
    assertEquals(List.of("progress 1 @2"), responses());
    harness.put("b", "2");
    harness.advanceClock(Duration.ofMillis(1_101));
    assertEquals(List.of("progress 1 @3", "progress 2 @3"), responses());
  }

  @Test
  void victimGetsNoPeriodicProgress() {
    stream.create(withProgressNotify(A, 0, 1));
    responses();
    harness.putRepeatedly("a", 200);
    harness.runUntilIdle();
    harness.evictCachedEvents();
    assertEquals(1, harness.store.stats().victims());
    harness.advanceClock(Duration.ofMillis(2_500));
    harness.runUntilIdle();
    harness.advanceClock(Duration.ofMillis(2_500));
    harness.runUntilIdle();
    assertTrue(stream.readAll().stream().allMatch(message -> message.startsWith("events")));
  }
}
