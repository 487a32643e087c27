package io.tidemark.common.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.memory.MemoryBudget.Heap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryBudgetTest {
  private static final long MIB = 1 << 20;
  private static final int MAX_REQUEST_BYTES = 1_572_864;

  @Test
  void thePartsAddUpForEverySize() {
    for (long total = MemoryBudget.MIN_TOTAL_BYTES; total < 1L << 40; total += total / 37) {
      for (int processors : new int[] {1, 2, 7, 32, 256}) {
        MemoryBudget budget = ofLauncher(total, processors);
        assertTrue(budget.unassignedBytes() >= 0, budget::toString);
        assertTrue(budget.blockCacheBytes() >= budget.memtableBytes(), budget::toString);

        // The metrics listeners get another eighth of the buffers.
        long network = budget.clientBufferBytes() * 9 / 8;
        assertTrue(network <= budget.networkBytes() * 9 / 10, budget::toString);

        Heap heap = budget.heap();
        assertTrue(heap.readBytes() >= MAX_REQUEST_BYTES, budget::toString);
        long shares =
            heap.clientBytes()
                + heap.logSegmentBytes() * 5 / 2
                + heap.recentWriteBytes() * 9 / 8
                + heap.leaseCacheBytes()
                + heap.readBytes() * (2 * heap.readThreads() + heap.spareScanThreads())
                + heap.catchUpBytes() * 2
                + heap.watchRingBytes()
                + heap.watchCacheBytes() * 3 / 2;
        assertTrue(shares <= heap.bytes(), budget::toString);
      }
    }
  }

  /** The main rows of the table in {@code docs/operations/sizing.md}, in MiB. */
  @ParameterizedTest
  @CsvSource({
    "256,   96 24 11 7 114 12",
    "512,   192 56 64 42 122 24",
    "2048,  1024 248 224 64 170 128",
    "16384, 8192 2040 2016 64 618 1024"
  })
  void dividesAsDocumented(long totalMib, String expected) {
    MemoryBudget budget = ofLauncher(totalMib * MIB, 2);
    assertEquals(
        expected,
        LongStream.of(
                budget.heap().bytes(),
                budget.networkBytes(),
                budget.blockCacheBytes(),
                budget.memtableBytes(),
                budget.runtimeBytes(),
                budget.heap().largestReadBytes())
            .mapToObj(bytes -> Long.toString(bytes / MIB))
            .collect(Collectors.joining(" ")));
  }

  @Test
  void largeRequestsTakeFromThePoolTheStoreAndTheProcessors() {
    Heap usual = new Heap(512 * MIB, new ThreadCounts(32));
    assertEquals(usual, usual.withMessageBytes(MIB));
    Heap heap = usual.withMessageBytes(21 * MIB / 2);
    MemoryBudget budget = MemoryBudget.divide(1024 * MIB, heap, heap.bytes());
    assertEquals(new MemoryBudget(1024 * MIB, heap, 188 * MIB, 186 * MIB), budget);
    assertEquals(0, budget.unassignedBytes());
    assertEquals(ofLauncher(1024 * MIB, 32).clientBufferBytes(), budget.clientBufferBytes());
    assertEquals(128, heap.clientBytes() / MIB);
    assertEquals(2, heap.threads().processors());
  }

  @Test
  void networkBuffersStayWithinTheLimitOfTheJvm() {
    assertEquals(MIB, MemoryBudget.divide(1L << 34, Heap.current(), MIB).networkBytes());
  }

  private static MemoryBudget ofLauncher(long totalBytes, int processors) {
    Heap heap =
        new Heap(
            totalBytes < 768 * MIB ? totalBytes * 3 / 8 : totalBytes / 2,
            new ThreadCounts(processors));
    return MemoryBudget.divide(totalBytes, heap, heap.bytes());
  }
}
