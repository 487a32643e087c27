package io.tidemark.watch.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.flow.ClientAccount;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SendQueueBudgetTest {
  private final SendQueueBudget budget = new SendQueueBudget(100);
  private final ClientAccount holder = new ClientAccount("holder");
  private final ClientAccount client = new ClientAccount("client");
  private final List<String> notified = new ArrayList<>();

  private void free(long bytes) {
    budget.add(holder, -bytes, 0);
    budget.notifyWaiters();
  }

  @Test
  void deniesOvercommitUntilWaitersAreNotified() {
    budget.add(holder, 150, 0);
    assertTrue(budget.tryOvercommit(client, () -> notified.add("overcommitting")));
    budget.add(holder, 10, 0);
    assertFalse(budget.tryOvercommit(client, () -> notified.add("rejected")));

    free(20);
    assertFalse(budget.tryOvercommit(client, () -> notified.add("overcommitting")));
    assertEquals(List.of(), notified);

    free(15);
    assertEquals(List.of("overcommitting", "rejected"), notified.stream().sorted().toList());
    assertFalse(budget.hasWaiters());
  }

  @Test
  void clientOverItsShareWaitsWhileOthersProceed() {
    budget.add(holder, 90, 0);
    assertFalse(budget.fits(holder, 1, 0));
    assertTrue(budget.fits(client, 10, 0));
    budget.add(holder, 30, 0);
    assertFalse(budget.tryOvercommit(holder, () -> notified.add("holder")));
    assertTrue(budget.tryOvercommit(client, () -> notified.add("client")));
    free(18);
    assertEquals(List.of(), notified);
    free(1);
    assertEquals(List.of("holder"), notified);
  }
}
