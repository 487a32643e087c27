package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** No event that follows a loss of permission is delivered, whichever path it would take. */
final class WatchPermissionCheckerTest {
  private final WatchTestHarness rig = new WatchTestHarness(WatchTestHarness.SMALL);
  private boolean permitted = true;
  private final WatchStream stream =
      rig.store.open("client", range -> permitted ? null : "denied", () -> {});

  private void revoke() {
    permitted = false;
    rig.store.permissionsChanged();
  }

  private List<String> received() {
    rig.run();
    List<String> messages = new ArrayList<>();
    for (WatchMessage message = stream.poll(); message != null; message = stream.poll()) {
      messages.add(message.getClass().getSimpleName());
    }
    return messages;
  }

  @Test
  void syncedWatcher() {
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 0));
    rig.put("b", "other key");
    rig.run();
    rig.put("a", "before");
    rig.run();
    revoke();
    rig.put("a", "after");
    assertEquals(List.of("Created", "Events", "Failed"), received());
    assertEquals(0, rig.store.gauges().watchers());
  }

  /** The catch-up reads the store, which can be ahead of what the dispatcher has seen. */
  @Test
  void unsyncedWatcherWhoseCatchUpIsInFlight() {
    rig.puts("b", 40);
    rig.run();
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 1));
    rig.turn();
    revoke();
    rig.put("a", "after");
    assertEquals(1, rig.cursorTurn());
    assertEquals(List.of("Created", "Failed"), received());
  }

  @Test
  void createRequestThatWasQueuedBeforeTheChange() {
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 0));
    revoke();
    rig.put("a", "after");
    assertEquals(List.of("Rejected"), received());
  }

  @Test
  void watcherThatKeepsItsPermission() {
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("a"), 0));
    rig.run();
    rig.store.permissionsChanged();
    rig.put("a", "after");
    assertEquals(List.of("Created", "Events"), received());
  }
}
