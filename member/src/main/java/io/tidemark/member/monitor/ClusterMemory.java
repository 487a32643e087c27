package io.tidemark.member.monitor;

import io.tidemark.common.memory.MemoryBudget;

/**
 * The memory of the members that must hold what a member admits.
 *
 * @param heap the smallest heap
 * @param heapOfPeer whether that is the heap of another member, and smaller than this one's
 * @param peerLongKeyBytes the largest use of the quota for long keys by another member
 */
public record ClusterMemory(MemoryBudget.Heap heap, boolean heapOfPeer, long peerLongKeyBytes) {
  /** Returns the memory of a cluster that has only this member. */
  static ClusterMemory local(MemoryBudget.Heap heap) {
    return new ClusterMemory(heap, false, 0);
  }

  /** Includes a peer, unless it has reported no heap. */
  ClusterMemory withPeer(long heapBytes, long longKeyBytes) {
    return heapBytes <= 0
        ? this
        : new ClusterMemory(
            new MemoryBudget.Heap(Math.min(heap.bytes(), heapBytes), heap.threads()),
            heapOfPeer || heapBytes < heap.bytes(),
            Math.max(peerLongKeyBytes, longKeyBytes));
  }
}
