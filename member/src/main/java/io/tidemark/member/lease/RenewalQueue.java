package io.tidemark.member.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.statemachine.lease.LeaseRenewals.Renewal;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Queues lease renewal requests until the leader writes them to the Raft log. The lease IDs of one
 * request form a batch. Every renewal is replicated, so etcd's periodic {@code LeaseCheckpoint} is
 * not needed.
 *
 * <p>Holds at most 524,288 lease IDs; when full, it rejects the request and the requesting member
 * retries. Thread-safe.
 */
final class RenewalQueue {
  private static final int MAX_QUEUED_LEASES = 1 << 19;

  @GuardedBy("this")
  private final Deque<RenewalBatch> queue = new ArrayDeque<>();

  @GuardedBy("this")
  private int queuedLeases;

  @GuardedBy("this")
  private boolean closed;

  /**
   * Queues a batch. The future completes with the granted TTL of each lease, or 0 for an unknown
   * lease.
   *
   * @param clock timestamps the batch; read under the lock, so that a {@link #failAll} after a
   *     clock reset removes every batch with a timestamp from before the reset
   */
  synchronized CompletableFuture<long[]> add(long[] ids, LongSupplier clock) {
    if (closed || queuedLeases + ids.length > MAX_QUEUED_LEASES) {
      return CompletableFuture.failedFuture(new LeaseRenewalException());
    }
    RenewalBatch batch = new RenewalBatch(ids, clock.getAsLong(), new CompletableFuture<>());
    queue.add(batch);
    queuedLeases += ids.length;
    return batch.future;
  }

  synchronized boolean isEmpty() {
    return queue.isEmpty();
  }

  /**
   * Removes whole batches with up to {@code maxLeases} leases in total. The first batch is taken
   * even if it is larger.
   */
  synchronized List<RenewalBatch> take(int maxLeases) {
    List<RenewalBatch> taken = new ArrayList<>();
    int count = 0;
    while (!queue.isEmpty() && (taken.isEmpty() || count + queue.peek().ids.length <= maxLeases)) {
      RenewalBatch batch = queue.remove();
      taken.add(batch);
      count += batch.ids.length;
    }
    queuedLeases -= count;
    return taken;
  }

  /** Fails all queued batches. */
  void failAll() {
    take(Integer.MAX_VALUE).forEach(RenewalBatch::failAll);
  }

  /** Fails all queued and future batches. */
  void close() {
    synchronized (this) {
      closed = true;
    }
    failAll();
  }

  /**
   * The leases of one renewal request.
   *
   * @param clock the {@link LeaseClock} reading when the request was queued, from which the renewed
   *     TTLs count
   */
  record RenewalBatch(long[] ids, long clock, CompletableFuture<long[]> future) {
    void addTo(List<Renewal> renewals) {
      for (long id : ids) {
        renewals.add(new Renewal(id, clock));
      }
    }

    /**
     * Completes the future with the next TTL from {@code ttls} for each lease of this batch, and
     * returns how many of those leases exist.
     */
    int complete(ByteBuffer ttls) {
      long[] batchTtls = new long[ids.length];
      int alive = 0;
      for (int i = 0; i < batchTtls.length; i++) {
        batchTtls[i] = ttls.getLong();
        alive += batchTtls[i] > 0 ? 1 : 0;
      }
      future.complete(batchTtls);
      return alive;
    }

    void failAll() {
      future.completeExceptionally(new LeaseRenewalException());
    }
  }
}
