package io.tidemark.server;

import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.common.memory.MemoryBudget;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Checks the JVM's memory limits against {@code --max-request-bytes}. {@link MemoryBudget} sets
 * memory aside for the copies of large requests, and enough must remain for clients. Thread-safe.
 */
final class MemoryValidator {
  private static final long MIB = 1 << 20;
  private static final long MIN_HEAP_BYTES = 96 * MIB;

  /** The messages of the peers may take half of the direct memory. */
  private static final int REQUESTS_IN_DIRECT_MEMORY = 2 * MemoryBudget.PEER_MESSAGES;

  private MemoryValidator() {}

  /**
   * Returns the request limit, lowered to what the memory allows, but not below the default. All
   * sizes are in bytes.
   *
   * @param warn receives the cause and the remedy if the limit is lowered
   */
  static int limitRequestBytes(
      int maxRequestBytes, long heapBytes, long directBytes, Consumer<String> warn) {
    long allowed =
        Math.max(
            MemberLimits.DEFAULT_MAX_REQUEST_BYTES,
            Math.min(
                heapBytes / MemberLimits.REQUESTS_IN_HEAP,
                directBytes / REQUESTS_IN_DIRECT_MEMORY));
    if (maxRequestBytes <= allowed) {
      return maxRequestBytes;
    }
    long heapNeeded = (long) MemberLimits.REQUESTS_IN_HEAP * maxRequestBytes;
    long directNeeded = (long) REQUESTS_IN_DIRECT_MEMORY * maxRequestBytes;
    // Suggest an -Xmx above the need, because the serial and parallel GCs report a maximum heap of
    // up to a ninth less than -Xmx.
    long heapFlag = Math.max(heapBytes, heapNeeded + heapNeeded / 8);
    warn.accept(
        String.format(
            "--max-request-bytes=%s needs %s MiB of heap and %s MiB of direct memory, but the JVM"
                + " has %s MiB and %s MiB, so %s is used; give the member more memory, or"
                + " run the JVM with -Xmx%sm"
                + " -XX:MaxDirectMemorySize=%sm (in TIDEMARK_JVM_FLAGS or conf/jvm.options)",
            maxRequestBytes,
            ceilMib(heapNeeded),
            ceilMib(directNeeded),
            heapBytes / MIB,
            directBytes / MIB,
            allowed,
            ceilMib(heapFlag),
            ceilMib(Math.max(directBytes, directNeeded))));
    return (int) allowed;
  }

  /**
   * Returns a message with the cause and the remedy if the heap is too small, or if the parts of
   * the budget exceed its total.
   */
  static Optional<String> validate(MemoryBudget budget) {
    // The serial and parallel GCs report a maximum heap of up to a ninth less than -Xmx.
    if (budget.heap().bytes() < MIN_HEAP_BYTES * 8 / 9) {
      return Optional.of(
          String.format(
              "a member needs a heap of at least %s MiB under load, but the JVM has %s MiB; raise -Xmx",
              MIN_HEAP_BYTES / MIB, budget.heap().bytes() / MIB));
    }
    if (budget.unassignedBytes() >= 0) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            "the member may use %s MiB under load, with a heap of %s MiB, but its memory budget is"
                + " %s MiB; give it more memory, or lower -Xmx or --store-memory-bytes",
            ceilMib(budget.totalBytes() - budget.unassignedBytes()),
            budget.heap().bytes() / MIB,
            budget.totalBytes() / MIB));
  }

  private static long ceilMib(long bytes) {
    return (bytes + MIB - 1) / MIB;
  }
}
