package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.flow.ClientAccount;
import io.tidemark.api.flow.ClientAccount.Usage;
import io.tidemark.api.flow.Priority;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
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
    return new MirrorClient(harness, account, WatchSpec.of(ALL, 2).withOptions(COALESCE));
  }

  @Test
  void watcherFromOldRevisionGetsNewestEventOfEachKeyAcrossTasks() {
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
  void slowClientGetsItsSmallBacklogAndThenTheNewestEvent() {
    MirrorClient client = coalescingClient();
    client.catchUp();
    for (int i = 0; i < 100; i++) {
      harness.put("a", "v");
      harness.runUntilIdle();
    }
    assertEquals(1, account.get(Usage.VICTIM_WATCHERS));
    client.catchUp();
    assertEquals(List.of("2 a", "3 a", "4 a", "5 a", "6 a", "101 a"), client.received);
  }

  @Test
  void continuousWritesDoNotDelayHeldEventsForever() {
    harness.putRepeatedly("a", 50);
    harness.runUntilIdle();
    MirrorClient client = coalescingClient();
    for (int task = 0; task < 11; task++) {
      harness.stepDispatcher();
      harness.stepCatchUpWorker();
      harness.putRepeatedly("b", 5);
    }
    while (client.read()) {}
    assertEquals(List.of("51 a"), client.received);
  }

  @Test
  void heldEventsAreBoundedAndFreedWhenTheStreamCloses() {
    for (int i = 0; i < 100; i++) {
      harness.put("k" + i, "x".repeat(100));
    }
    harness.runUntilIdle();
    MirrorClient client = coalescingClient();
    while (account.get(Usage.WATCH_QUEUE_BYTES) == 0) {
      harness.stepCatchUpWorker();
      harness.stepDispatcher();
    }
    assertEquals(0, harness.store.stats().queuedBytes());
    client.stream.close();
    harness.runUntilIdle();
    assertEquals(0, account.get(Usage.WATCH_QUEUE_BYTES));

    client = coalescingClient();
    harness.runUntilIdle();
    assertTrue(client.read());
    assertTrue(client.read());
    assertEquals(25, client.received.size(), "the events that fit into 3 KiB");
    client.catchUp();
    assertEquals(100, client.received.size());
  }

  @Test
  void keysOnlyWatchersShareTheirEvents() {
    WatchOptions keysOnly = MirrorClient.options(Priority.NORMAL, false, true);
    WatchStream stream = harness.store.newWatchStream(() -> {});
    stream.create(WatchSpec.of(ALL, 0).withOptions(keysOnly));
    stream.create(WatchSpec.of(WatchTestHarness.key("a"), 0).withOptions(keysOnly));
    stream.create(WatchSpec.of(ALL, 0));
    harness.runUntilIdle();
    harness.put("a", "value");
    harness.runUntilIdle();
    Map<Long, EncodedEvent> events = new HashMap<>();
    for (WatchMessage message = stream.poll(); message != null; message = stream.poll()) {
      if (message instanceof WatchMessage.Events batch) {
        events.put(batch.watchId(), batch.events().get(0));
      }
    }
    assertSame(events.get(0L), events.get(1L));
    assertFalse(Objects.requireNonNull(events.get(0L)).bytes().toStringUtf8().contains("value"));
    assertTrue(Objects.requireNonNull(events.get(2L)).bytes().toStringUtf8().contains("value"));
  }
}
