package io.tidemark.watch.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SendQueueBudgetTest {
  private final SendQueueBudget budget = new SendQueueBudget(100);
  private final List<String> called = new ArrayList<>();

  private void free(long bytes) {
    budget.add(-bytes, 0);
    budget.callRefused();
  }

  @Test
  void whoPaysBackDoesNotBorrowAgainBeforeTheRefusedAreCalled() {
    budget.add(150, 0);
    assertTrue(budget.lends(() -> called.add("borrower")));
    budget.add(10, 0);
    assertFalse(budget.lends(() -> called.add("refused")));

    free(20);
    assertFalse(budget.lends(() -> called.add("borrower")));
    assertEquals(List.of(), called);

    free(15);
    assertEquals(List.of("borrower", "refused"), called.stream().sorted().toList());
    assertFalse(budget.isShort());
  }
}
