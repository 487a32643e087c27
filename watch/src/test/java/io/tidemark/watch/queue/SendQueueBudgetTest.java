package io.tidemark.watch.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SendQueueBudgetTest {
  private final SendQueueBudget budget = new SendQueueBudget(100);
  private final List<String> notified = new ArrayList<>();

  private void free(long bytes) {
    budget.add(-bytes, 0);
    budget.notifyWaiters();
  }

  @Test
  void deniesOvercommitUntilWaitersAreNotified() {
    budget.add(150, 0);
    assertTrue(budget.tryOvercommit(() -> notified.add("overcommitting")));
    budget.add(10, 0);
    assertFalse(budget.tryOvercommit(() -> notified.add("rejected")));

    free(20);
    assertFalse(budget.tryOvercommit(() -> notified.add("overcommitting")));
    assertEquals(List.of(), notified);

    free(15);
    assertEquals(List.of("overcommitting", "rejected"), notified.stream().sorted().toList());
    assertFalse(budget.hasWaiters());
  }
}
