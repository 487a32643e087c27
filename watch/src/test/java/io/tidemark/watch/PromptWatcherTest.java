package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that no limit of the server makes a difference to a client that keeps reading. */
final class PromptWatcherTest {
  private static final KeyRange KEYS = WatchTestHarness.range("a", "z");

  private final WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
  private final VerifyingWatchClient client = harness.newClient();

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "one iteration, 3, 1, false",
    "more revisions than the ring has, 100, 1, false",
    "more bytes than the send queue has, 10, 1000, false",
    "a revision larger than the ring, 3, 400000, false",
    "a revision larger than the heap allows, 3, 700000, false",
    "fragments across revisions, 10, 60, true"
  })
  void getsEachRevisionAloneAndItsProgressDespiteCompactions(
      String cause, int revisions, int valueBytes, boolean fragment) {
    harness.model.maxValueBytes = 2_000_000;
    client.stream().allowUnrequestedFragments();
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
  @CsvSource({"false, false, 30", "true, false, 300", "false, true, 300"})
  void compactedHistoryIsRetainedForABoundedTime(
      boolean reading, boolean awaitsBuffer, int seconds) {
    client.stream().setAwaitsBuffer(awaitsBuffer);
    client.create(WatchTestHarness.watch(KEYS, 0));
    harness.putRepeatedly("a", 3_000);
    harness.runUntilIdle();
    harness.compact(3_000);
    for (int i = 0; i < seconds; i++) {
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

  @ParameterizedTest
  @CsvSource({"slow, 100000", "unwritable, 100000", "waiting for a buffer, 5000"})
  void manyClientsThatDoNotReadLeaveRoomInTheSendQueues(String others, int valueBytes) {
    for (int i = 0; i < 50; i++) {
      WatchStream stream = harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {});
      stream.setFlow(new Flow(new ClientAccount("client " + i), Priority.NORMAL));
      stream.create(WatchTestHarness.watch(WatchTestHarness.key("z"), 0));
      while (stream.poll() != null) {}
      stream.setSlowReader(others.equals("slow"));
      if (others.equals("unwritable")) {
        stream.onUnwritable();
      }
    }
    client.create(WatchTestHarness.watch(KEYS, 0));
    harness.put("z", "x".repeat(100_000));
    harness.runAndRead();
    assertTrue(harness.store.stats().victims() > 0);

    harness.put("a", "x".repeat(valueBytes));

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
