package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that no event after a loss of permission is delivered, on any delivery path. */
final class WatchPermissionCheckerTest {
  private final WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
  private boolean permitted = true;
  private final WatchStream stream =
      harness.newStream("client", range -> permitted ? null : "denied", () -> {});

  private void revoke() {
    permitted = false;
    harness.store.permissionsChanged();
  }

  private List<String> received() {
    harness.runUntilIdle();
    List<String> messages = new ArrayList<>();
    for (WatchMessage message = stream.poll(Integer.MAX_VALUE);
        message != null;
        message = stream.poll(Integer.MAX_VALUE)) {
      messages.add(message.getClass().getSimpleName());
    }
    return messages;
  }

  @Test
  void revocationCancelsSyncedWatcher() {
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 0));
    harness.put("b", "other key");
    harness.runUntilIdle();
    harness.put("a", "before");
    harness.runUntilIdle();
    revoke();
    harness.put("a", "after");
    assertEquals(List.of("Created", "Events", "Failed"), received());
    assertEquals(0, harness.store.stats().watchers());
  }

  /** The catch-up task reads the store, which can be ahead of the dispatcher. */
  @Test
  void revocationCancelsUnsyncedWatcherDuringCatchUp() {
    harness.putRepeatedly("b", 40);
    harness.runUntilIdle();
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 1));
    harness.stepDispatcher();
    revoke();
    harness.put("a", "after");
    assertEquals(1, harness.stepCatchUpWorker());
    assertEquals(List.of("Created", "Failed"), received());
  }

  @Test
  void revocationRejectsTheNextCreateRequest() {
    revoke();
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 0));
    harness.put("a", "after");
    assertEquals(List.of("Rejected"), received());
  }

  @Test
  void permittedWatcherSurvivesPermissionChange() {
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 0));
    harness.runUntilIdle();
    harness.store.permissionsChanged();
    harness.put("a", "after");
    assertEquals(List.of("Created", "Events"), received());
  }
}
