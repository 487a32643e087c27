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
  private static final int WAITING_MAX = 1 << 19;

  @GuardedBy("this")
  private final Deque<RenewalBatch> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private int leases;

  @GuardedBy("this")
  private boolean closed;

  /**
   * A group; its future completes with the granted TTL of each lease, 0 for none.
   *
   * @param clock read under the lock, so that {@link #fail} gets all that have an earlier reading
   */
  synchronized CompletableFuture<long[]> add(long[] ids, LongSupplier clock) {
    if (closed || leases + ids.length > WAITING_MAX) {
      return CompletableFuture.failedFuture(new LeaseRenewalException());
    }
    RenewalBatch group = new RenewalBatch(ids, clock.getAsLong(), new CompletableFuture<>());
    waiting.add(group);
    leases += ids.length;
    return group.future;
  }

  synchronized boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Takes whole groups, at least one if there is one, up to about {@code wanted} leases. */
  synchronized List<RenewalBatch> take(int wanted) {
    List<RenewalBatch> taken = new ArrayList<>();
    int count = 0;
    while (!waiting.isEmpty() && (taken.isEmpty() || count + waiting.peek().ids.length <= wanted)) {
      RenewalBatch group = waiting.remove();
      taken.add(group);
      count += group.ids.length;
    }
    leases -= count;
    return taken;
  }

  /** Fails all that wait. */
  void fail() {
    take(Integer.MAX_VALUE).forEach(RenewalBatch::fail);
  }

  /** Fails all that wait, and all that come. */
  void close() {
    synchronized (this) {
      closed = true;
    }
    fail();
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
      long[] mine = new long[ids.length];
      int alive = 0;
      for (int i = 0; i < mine.length; i++) {
        mine[i] = ttls.getLong();
        alive += mine[i] > 0 ? 1 : 0;
      }
      future.complete(mine);
      return alive;
    }

    void fail() {
      future.completeExceptionally(new LeaseRenewalException());
    }
  }
}
