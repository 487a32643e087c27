package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.model.WatchStats;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no limit of the server makes a difference to a client that keeps reading. */
final class PromptWatcherTest {
  private static final KeyRange KEYS = WatchTestHarness.range("a", "z");

  private final WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
  private final VerifyingWatchClient client = harness.newClient();

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "one iteration, 3, 1, false",
    "more revisions than the ring has, 100, 1, false",
    "more bytes than the cache has, 10, 1000, false",
    "a revision larger than the ring, 3, 400000, false",
    "a revision larger than the heap allows, 3, 700000, false",
    "fragments across revisions, 10, 60, true"
  })
  void getsEachRevisionAloneAndItsProgressDespiteCompactions(
      String cause, int revisions, int valueBytes, boolean fragment) {
    harness.model.maxValueBytes = 2_000_000;
    client.create(
        new WatchSpec(KEYS, 0, 0, false, false, false, false, fragment, WatchOptions.DEFAULT));
    String value = "x".repeat(valueBytes);
    for (int i = 0; i < revisions; i++) {
      harness.write(
          Stream.of("a", "b", "c")
              .map(key -> new InMemoryWatchHistory.Op(key, value))
              .toArray(InMemoryWatchHistory.Op[]::new));
      harness.compact(harness.model.revision());
    }
    harness.runUntilIdle();
    assertTrue(client.stream().watchers.respondsToProgressRequest(harness.model.revision()));
    client.progress();

    harness.checkComplete();

    assertEquals(
        LongStream.rangeClosed(2, revisions + 1).boxed().toList(), client.responseRevisions);
    assertEquals(0, harness.model.openSnapshots());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void compactedHistoryIsRetainedUntilItsPinExpires(boolean reading) {
    client.create(WatchTestHarness.watch(KEYS, 0));
    harness.putRepeatedly("a", 3_000);
    harness.runUntilIdle();
    harness.compact(3_000);
    for (int i = 0; i < WatchTestHarness.PIN_LIFETIME.toSeconds(); i++) {
      assertEquals(1, harness.store.stats().watchers());
      if (reading) {
        client.read();
      }
      harness.advanceClock(Duration.ofSeconds(1));
      harness.runUntilIdle();
    }
    assertEquals(0, harness.model.openSnapshots());
    harness.checkComplete();
    assertEquals(3_000, client.watcher(0).compactRevision);
  }

  @Test
  void watcherIsCanceledAtAGapInTheRetainedHistory() {
    VerifyingWatchClient frozen = harness.newClient();
    frozen.create(WatchTestHarness.watch(KEYS, 0));
    client.create(WatchTestHarness.watch(KEYS, 0));
    harness.runAndRead();
    for (Duration lifetime : List.of(Duration.ofHours(1), Duration.ZERO, Duration.ofHours(1))) {
      harness.putRepeatedly("a", 3_000);
      harness.runUntilIdle();
      harness.compact(harness.model.revision(), lifetime);
    }
    harness.advanceClock(Duration.ofSeconds(2));
    harness.runUntilIdle();

    List<String> responses = harness.runAndRead(client);

    assertEquals(9_001, client.watcher(0).compactRevision, responses::toString);
    assertEquals(3_001, client.responseRevisions.get(client.responseRevisions.size() - 1));
    assertEquals(1, harness.store.stats().watchers());
    harness.checkComplete();
  }

  /** The others have stopped before an event, or in the middle of it. */
  @ParameterizedTest
  @CsvSource({"0, 100000", "2, 100000", "2, 10"})
  void clientsThatDoNotReadChangeNothingForOthers(int polls, int valueBytes) {
    List<VerifyingWatchClient> others = Stream.generate(harness::newClient).limit(50).toList();
    others.forEach(other -> other.create(WatchTestHarness.watch(KEYS, 0)));
    client.create(WatchTestHarness.watch(KEYS, 0));
    harness.runAndRead();
    for (int revision = 2; revision < 10; revision++) {
      harness.put("a", "x".repeat(valueBytes));
      harness.stepDispatcher();
      for (int i = 0; i < polls && revision == 2; i++) {
        others.forEach(other -> other.read(8));
      }
      assertEquals(List.of("events 0 @" + revision + " x1"), client.readAll());
    }
    harness.advanceClock(Duration.ofSeconds(1));
    harness.runUntilIdle();
    WatchStats stats = harness.store.stats();
    assertEquals(List.of(1, 50), List.of(stats.synced(), stats.victims()));
    assertEquals(0, stats.queuedBytes());
    others.forEach(other -> assertEquals(Watcher.bytes(KEYS), other.stream().heldBytes()));
    harness.checkComplete();
  }

  @Test
  void retainedHistoryIsCompactedForANewWatcher() {
    client.create(WatchTestHarness.watch(KEYS, 0));
    harness.putRepeatedly("a", 100);
    harness.compact(100);
    VerifyingWatchClient late = harness.newClient();
    late.create(WatchTestHarness.watch(KEYS, 99));
    assertEquals(List.of("created 0 @101", "compacted 0 100"), late.readAll());
  }
}
