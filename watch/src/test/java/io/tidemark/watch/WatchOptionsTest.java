package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests coalescing and events without values. */
final class WatchOptionsTest {
  private static final KeyRange ALL = WatchTestHarness.range("a", "z");
  private static final WatchOptions COALESCE = MirrorClient.options(Priority.NORMAL, true, false);

  private final WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
  private final ClientAccount account = new ClientAccount("client");

  private MirrorClient coalescingClient() {
    return new MirrorClient(
        harness, account, WatchTestHarness.withOptions(WatchSpec.of(ALL, 2), COALESCE));
  }

  @Test
  void watcherFromOldRevisionGetsNewestEventOfEachKey() {
    harness.put("a", "1");
    harness.put("b", "1");
    harness.put("c", "1");
    harness.putRepeatedly("d", 100);
    harness.delete("b");
    harness.put("a", "2");
    harness.runUntilIdle();
    MirrorClient client = coalescingClient();
    client.catchUp();
    assertEquals(List.of("4 c", "104 d", "105 -b", "106 a"), client.received);
  }

  @Test
  void watcherThatKeepsUpGetsEveryEvent() {
    MirrorClient client = coalescingClient();
    client.catchUp();
    for (int i = 0; i < 10; i++) {
      harness.putRepeatedly("a", 4);
      client.catchUp();
    }
    assertEquals(40, client.received.size());
  }

  @Test
  void keyThatWasCreatedAgainKeepsItsNewestDelete() {
    for (int i = 0; i < 4; i++) {
      harness.put("a", "first");
      harness.put("a", "second");
      harness.delete("a");
    }
    harness.put("a", "third");
    harness.put("a", "fourth");
    harness.runUntilIdle();
    assertEquals(List.of("13 -a", "15 a"), receivedWithFilters(false, false));
    assertEquals(List.of("13 -a"), receivedWithFilters(true, false));
    assertEquals(List.of("15 a"), receivedWithFilters(false, true));
    harness.delete("a");
    harness.runUntilIdle();
    assertEquals(List.of("16 -a"), receivedWithFilters(false, false));
  }

  /** The watcher requests {@code prev_kv}, which the client compares with the history. */
  private List<String> receivedWithFilters(boolean noPut, boolean noDelete) {
    WatchSpec spec = new WatchSpec(ALL, 2, 0, false, noPut, noDelete, true, false, COALESCE);
    MirrorClient client = new MirrorClient(harness, account, spec);
    client.catchUp();
    return client.received;
  }

  @Test
  void slowClientSurvivesACompaction() {
    MirrorClient client = coalescingClient();
    client.catchUp();
    for (int i = 0; i < 101; i++) {
      harness.put("a", "v");
      harness.runUntilIdle();
    }
    harness.evictCachedEvents();
    assertEquals(1, account.get(Usage.VICTIM_WATCHERS));
    harness.compact(harness.model.revision());
    client.stream.requestProgressAll();
    client.catchUp();
    assertEquals(List.of("102 a"), client.received);
    assertEquals(1, client.progressNotifications);
  }

  @Test
  void valuesAboveTheBatchLimitAreCoalesced() {
    MirrorClient client = coalescingClient();
    client.catchUp();
    for (int i = 0; i < 100; i++) {
      harness.put("a", "x".repeat(1_100));
      harness.runUntilIdle();
    }
    client.catchUp();
    assertEquals(List.of("101 a"), client.received);
  }

  @Test
  void startedResponseIsHeldAndChargedToItsStream() {
    harness.putRepeatedly("a", 50);
    harness.putRepeatedly("b", 50);
    harness.runUntilIdle();
    MirrorClient client = coalescingClient();
    harness.runUntilIdle();
    for (int poll = 0; poll < 3; poll++) {
      client.read(5);
    }
    harness.advanceClock(Duration.ofSeconds(1));
    harness.runUntilIdle();
    assertTrue(client.stream.heldBytes() > Watcher.bytes(ALL));

    while (client.read()) {}

    assertEquals(List.of("51 a", "101 b"), client.received);
    assertEquals(Watcher.bytes(ALL), client.stream.heldBytes());
  }

  @Test
  void distinctKeysArriveInBoundedResponsesAndAreFreedWhenTheStreamCloses() {
    for (int i = 0; i < 100; i++) {
      harness.put("k" + i, "x".repeat(100));
    }
    harness.runUntilIdle();
    MirrorClient client = coalescingClient();
    harness.runUntilIdle();
    assertTrue(harness.store.stats().queuedBytes() <= harness.limits.maxCachedBytes());
    client.stream.close();
    harness.runUntilIdle();
    assertEquals(0, harness.store.stats().queuedBytes());

    client = coalescingClient();
    client.catchUp();
    assertEquals(100, client.received.size());
  }

  @Test
  void keysOnlyWatchersShareTheirEvents() {
    WatchOptions keysOnly = MirrorClient.options(Priority.NORMAL, false, true);
    WatchStream stream = harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {});
    stream.create(WatchTestHarness.withOptions(WatchSpec.of(ALL, 0), keysOnly));
    stream.create(
        WatchTestHarness.withOptions(WatchSpec.of(WatchTestHarness.key("a"), 0), keysOnly));
    stream.create(WatchSpec.of(ALL, 0));
    harness.runUntilIdle();
    harness.put("a", "value");
    harness.runUntilIdle();
    Map<Long, EncodedEvent> events = new HashMap<>();
    for (WatchMessage message = stream.poll(Integer.MAX_VALUE);
        message != null;
        message = stream.poll(Integer.MAX_VALUE)) {
      if (message instanceof WatchMessage.Events batch) {
        events.put(batch.watchId(), batch.events().get(0));
      }
    }
    assertSame(events.get(0L), events.get(1L));
    assertFalse(Objects.requireNonNull(events.get(0L)).field().toStringUtf8().contains("value"));
    assertTrue(Objects.requireNonNull(events.get(2L)).field().toStringUtf8().contains("value"));
  }
}
