package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests, in counted work, that clients and priorities share the dispatcher, catch-up and memory.
 */
@Tag("slow")
final class WatchFairnessTest {
  private static final KeyRange A = WatchTestHarness.key("a");
  private static final WatchLimits LIMITS =
      new WatchLimits(
          1 << 20,
          16,
          1 << 24,
          1 << 28,
          1 << 20,
          10,
          1 << 20,
          Duration.ofSeconds(1),
          Duration.ZERO);

  private final WatchTestHarness harness = new WatchTestHarness(LIMITS);
  private final List<WatchStream> open = new ArrayList<>();

  /** Runs an iteration, after which all clients take their events. */
  private int stepDispatcher(WatchTestHarness harness) {
    int work = harness.stepDispatcher();
    for (WatchStream stream : open) {
      while (stream.poll(Integer.MAX_VALUE) != null) {
        work++;
      }
    }
    return work;
  }

  private ClientAccount watch(
      WatchTestHarness harness, Priority priority, int streams, int watchersPerStream, long start) {
    ClientAccount account = new ClientAccount("client");
    WatchSpec spec =
        WatchTestHarness.withOptions(
            WatchSpec.of(A, start), MirrorClient.options(priority, false, false));
    for (int i = 0; i < streams; i++) {
      WatchStream stream = harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {});
      open.add(stream);
      stream.setFlow(new Flow(account, Priority.LOW)); // Its watchers raise the priority.
      for (int j = 0; j < watchersPerStream; j++) {
        stream.create(spec);
      }
    }
    return account;
  }

  private void stepUntilSynced(WatchTestHarness harness, ClientAccount account) {
    while (account.get(Usage.SYNCED_WATCHERS) == 0) {
      assertTrue(harness.stepCatchUpWorker() + stepDispatcher(harness) > 0);
    }
  }

  /** Returns the events that a storm of 8,000 watchers gets while one watcher reads 200. */
  private long stormEventsDuringCatchUp(Priority storm, Priority single) {
    open.clear();
    WatchTestHarness harness = new WatchTestHarness(LIMITS);
    harness.putRepeatedly("a", 200);
    harness.runUntilIdle();
    for (int client = 0; client < 20; client++) {
      watch(harness, storm, 1, 400, 2);
    }
    stepUntilSynced(harness, watch(harness, single, 1, 1, 2));
    return harness.store.stats().events() - 200;
  }

  @Test
  void highWatcherOvertakesStormOfLowWatchers() {
    long withoutPriorities = stormEventsDuringCatchUp(Priority.NORMAL, Priority.NORMAL);
    long withPriorities = stormEventsDuringCatchUp(Priority.LOW, Priority.HIGH);
    assertTrue(withPriorities > 0, "low starved");
    assertTrue(
        10 * withPriorities <= withoutPriorities,
        () -> withPriorities + " of " + withoutPriorities);
  }

  @Test
  void lowWatcherIsNotStarvedByContinuousHighWatchers() {
    harness.putRepeatedly("a", 100);
    harness.runUntilIdle();
    ClientAccount low = watch(harness, Priority.LOW, 1, 1, 2);
    int tasks = 0;
    while (low.get(Usage.SYNCED_WATCHERS) == 0) {
      watch(harness, Priority.HIGH, 1, 1, 2);
      stepDispatcher(harness);
      tasks += harness.stepCatchUpWorker();
      assertTrue(tasks <= 10 * 17, "low got less than one task in 17");
    }
  }

  @Test
  void watcherIsNotStarvedByNewWatchersThatAreFurtherBehind() {
    harness.putRepeatedly("a", 1_000);
    harness.runUntilIdle();
    ClientAccount ahead = watch(harness, Priority.NORMAL, 1, 1, 900);
    for (int step = 0; ahead.get(Usage.SYNCED_WATCHERS) == 0; step++) {
      watch(harness, Priority.NORMAL, 1, 1, 2);
      stepDispatcher(harness);
      harness.stepCatchUpWorker();
      assertTrue(step < 500, "starved");
    }
  }

  @Test
  void fanOutAndCloseAreSpreadOverIterations() {
    WatchTestHarness roomy = new WatchTestHarness(WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()));
    VerifyingWatchClient client = roomy.newClient();
    for (int i = 0; i < 3_000; i++) {
      client.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 0));
    }
    roomy.runAndRead();
    roomy.put("a", "1");
    roomy.stepDispatcher();
    assertEquals(1_024, client.readAll().size());

    // Requests that arrive in between neither miss nor overtake the remaining events.
    client.progress();
    client.cancel(0);
    client.cancel(2_000);
    client.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 2));
    roomy.restoreNewerSnapshot("a", 1);
    roomy.checkComplete();

    client.stream().close();
    roomy.stepDispatcher();
    assertEquals(2_999 - 1_024, roomy.store.stats().watchers());
  }
}
