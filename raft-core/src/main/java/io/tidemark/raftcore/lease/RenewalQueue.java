package io.tidemark.raftcore.lease;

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
 * Renewals that wait for the leader's next entry, in groups as they were asked for.
 *
 * <p>Bound: leases; policy: refuse, and the member that asked tries again. Thread-safe.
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
   * A group; its future completes with the granted TTL of each lease, 0 for none.
   *
   * @param clock read under the lock, so that {@link #failAll} gets all that have an earlier
   *     reading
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

  /** Takes whole groups, at least one if there is one, up to about {@code maxLeases} leases. */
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

  /** Fails all that wait. */
  void failAll() {
    take(Integer.MAX_VALUE).forEach(RenewalBatch::failAll);
  }

  /** Fails all that wait, and all that come. */
  void close() {
    synchronized (this) {
      closed = true;
    }
    failAll();
  }

  /**
   * Leases that were asked for together.
   *
   * @param clock when that was
   */
  record RenewalBatch(long[] ids, long clock, CompletableFuture<long[]> future) {
    void addTo(List<Renewal> renewals) {
      for (long id : ids) {
        renewals.add(new Renewal(id, clock));
      }
    }

    /** Reads this group's share of what applying gave; tells how many of its leases live. */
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
