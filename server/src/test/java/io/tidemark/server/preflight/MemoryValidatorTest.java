package io.tidemark.server.preflight;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.memory.MemoryBudget;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MemoryValidatorTest {
  private static final long MIB = 1 << 20;

  @Test
  void bothLimitsAreChecked() {
    assertEquals(Optional.empty(), MemoryValidator.validate(MIB, 128 * MIB, 96 * MIB));
    assertTrue(MemoryValidator.validate(MIB, 128 * MIB - 1, 96 * MIB).isPresent());
    assertTrue(MemoryValidator.validate(MIB, 128 * MIB, 96 * MIB - 1).isPresent());
  }

  @Test
  void partsThatExceedTheBudgetAreReported() {
    MemoryBudget.Heap heap = new MemoryBudget.Heap(96 * MIB, ThreadCounts.current());
    MemoryBudget budget = MemoryBudget.divide(256 * MIB, heap, heap.bytes(), 0);
    assertEquals(Optional.empty(), MemoryValidator.validate(budget));
    assertEquals(
        Optional.of(
            "the member may use 362 MiB under load, with a heap of 96 MiB, but its memory budget is"
                + " 256 MiB; give it more memory, or lower -Xmx or --store-memory-bytes"),
        MemoryValidator.validate(budget.withStoreBytes(128 * MIB)));
  }

  @Test
  void theRemedyLowersNeitherLimit() {
    String direct = MemoryValidator.validate(MIB, 4096 * MIB, 64 * MIB).orElseThrow();
    assertTrue(direct.contains("-Xmx4096m -XX:MaxDirectMemorySize=96m"), direct);
    String heap = MemoryValidator.validate(MIB, 64 * MIB, 512 * MIB).orElseThrow();
    assertTrue(heap.contains("-Xmx144m -XX:MaxDirectMemorySize=512m"), heap);
  }
}
