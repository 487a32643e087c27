package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MemoryValidatorTest {
  private static final long MIB = 1 << 20;

  private final List<String> warnings = new ArrayList<>();

  private int limit(long heapBytes, long directBytes) {
    return MemoryValidator.limitRequestBytes(2 << 20, heapBytes, directBytes, warnings::add);
  }

  @Test
  void eitherMemoryLimitLowersTheRequestLimitDownToItsDefault() {
    assertEquals(2 * MIB, limit(96 * MIB, 32 * MIB));
    assertEquals(List.of(), warnings);
    assertEquals(2 * MIB - 1, limit(96 * MIB - 1, 32 * MIB));
    assertEquals(2 * MIB - 1, limit(96 * MIB, 32 * MIB - 1));
    assertEquals(3 * MIB / 2, limit(MIB, MIB));
    assertEquals(3, warnings.size());
  }

  @Test
  void theHeapOfOneGibibyteAllowsTheMostThatEtcdRecommends() {
    int limit = 10 << 20;
    assertEquals(
        limit, MemoryValidator.limitRequestBytes(limit, 512 * MIB, 512 * MIB, warnings::add));
    assertEquals(
        4 * MIB, MemoryValidator.limitRequestBytes(limit, 192 * MIB, 192 * MIB, warnings::add));
    assertEquals(
        List.of(
            "--max-request-bytes=10485760 needs 480 MiB of heap and 160 MiB of direct memory, but"
                + " the JVM has 192 MiB and 192 MiB, so 4194304 is used; give the member more"
                + " memory, or run the JVM with -Xmx540m -XX:MaxDirectMemorySize=192m (in"
                + " TIDEMARK_JVM_FLAGS or conf/jvm.options)"),
        warnings);
  }

  @Test
  void partsThatExceedTheBudgetAreReported() {
    MemoryBudget.Heap heap = new MemoryBudget.Heap(96 * MIB, ThreadCounts.current());
    MemoryBudget budget = MemoryBudget.divide(256 * MIB, heap, heap.bytes());
    assertEquals(Optional.empty(), MemoryValidator.validate(budget));
    assertEquals(
        Optional.of(
            "the member may use 362 MiB under load, with a heap of 96 MiB, but its memory budget is"
                + " 256 MiB; give it more memory, or lower -Xmx or --store-memory-bytes"),
        MemoryValidator.validate(budget.withStoreBytes(128 * MIB)));
  }

  @Test
  void theRemedyLowersNeitherLimit() {
    assertEquals(3 * MIB / 2, limit(4096 * MIB, 16 * MIB));
    assertTrue(
        warnings.get(0).contains("-Xmx4096m -XX:MaxDirectMemorySize=32m"), warnings::toString);
    assertEquals(3 * MIB / 2, limit(64 * MIB, 512 * MIB));
    assertTrue(
        warnings.get(1).contains("-Xmx108m -XX:MaxDirectMemorySize=512m"), warnings::toString);
  }
}
