package io.tidemark.member.monitor;

import io.tidemark.common.memory.MemoryBudget;

/**
 * The memory of the members that must hold what a member admits.
 *
 * @param heap the smallest heap
 * @param peerLongKeyBytes the largest use of the quota for long keys by another member
 */
public record ClusterMemory(MemoryBudget.Heap heap, long peerLongKeyBytes) {
  /** The memory of a cluster that has only this member. */
  public static final ClusterMemory LOCAL = new ClusterMemory(MemoryBudget.Heap.current(), 0);

  /** Includes a peer, unless it has reported no heap. */
  ClusterMemory withPeer(long heapBytes, long longKeyBytes) {
    return heapBytes <= 0
        ? this
        : new ClusterMemory(
            new MemoryBudget.Heap(Math.min(heap.bytes(), heapBytes), heap.threads()),
            Math.max(peerLongKeyBytes, longKeyBytes));
  }
}
