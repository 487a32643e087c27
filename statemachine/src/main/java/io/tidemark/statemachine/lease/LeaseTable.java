package io.tidemark.statemachine.lease;

import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The store's leases as of the last applied entry, without their attached keys. They are cached
 * while they fit; reading the others blocks on disk I/O, and finds nothing once the store is
 * closed.
 *
 * <p>The apply thread updates it after each commit; any thread may read it. Iteration is weakly
 * consistent and may or may not reflect concurrent changes.
 */
public final class LeaseTable {
  private static final int CACHED_LEASE_BYTES = 112;

  private final MvccStore store;
  private final long maxCached;
  private final Map<Long, Lease> leases = new ConcurrentHashMap<>();
  private final SingleKeyLeaseCache singleKeyCache;

  private boolean restored;

  private volatile int size;

  /** Whether every lease is cached. Must be read before the cache. */
  private volatile boolean complete;

  private LeaseTable(MvccStore store, long maxCached) {
    this.store = store;
    this.maxCached = maxCached;
    this.singleKeyCache = new SingleKeyLeaseCache(store.heap().leaseCacheBytes());
  }

  /**
   * Loads the leases from a store. The cost is proportional to the number of leases, not of
   * attached keys.
   */
  public static LeaseTable load(MvccStore store) {
    return load(store, store.heap().leaseCacheBytes() / CACHED_LEASE_BYTES);
  }

  static LeaseTable load(MvccStore store, long maxCached) {
    LeaseTable table = new LeaseTable(store, maxCached);
    try (ReadView view = store.view()) {
      LeaseReader.forEach(
          view,
          (id, lease) -> {
            table.cache(id, lease);
            table.resize(1);
          });
      table.resize(0);

      table.restored = view.tableGet(SystemTable.META, LeaseSchema.RESTORED_KEY) != null;
    }
    return table;
  }

  /** Returns the lease, or null if it does not exist. */
  public @Nullable Lease find(long id) {
    return find(
        id,
        absent -> {
          try (ReadView view = viewIfOpen()) {
            return view == null ? null : LeaseReader.find(view, id);
          }
        });
  }

  /** Like {@link #find(long)}, but reads a lease that is not cached with {@code reader}. */
  @Nullable Lease find(long id, LongFunction<@Nullable Lease> reader) {
    boolean allCached = complete;
    Lease lease = leases.get(id);
    return lease != null || allCached ? lease : reader.apply(id);
  }

  public int size() {
    return size;
  }

  /**
   * Returns whether the store was restored from a backup, whose keys may refer to leases that it
   * lacks. A lease granted with such an ID already has keys.
   */
  boolean isRestored() {
    return restored;
  }

  void markRestored() {
    restored = true;
  }

  /**
   * Returns the cache of attached keys for leases with at most one. Confined to the apply thread.
   */
  SingleKeyLeaseCache singleKeyCache() {
    return singleKeyCache;
  }

  /** Visits every lease in unspecified order. */
  public void forEach(BiConsumer<Long, Lease> visitor) {
    if (complete) {
      leases.forEach(visitor);
      return;
    }
    try (ReadView view = viewIfOpen()) {
      if (view != null) {
        LeaseReader.forEach(view, visitor);
      }
    }
  }

  /**
   * Applies an entry's changes after its transaction has committed. Must be called on the apply
   * thread.
   */
  void publish(Map<Long, Optional<Lease>> changes, int sizeChange) {
    changes.forEach((id, lease) ->
        lease.ifPresentOrElse(present -> cache(id, present), () -> leases.remove(id)));
    resize(sizeChange);
  }

  private void cache(long id, Lease lease) {
    if (leases.replace(id, lease) == null && leases.size() < maxCached) {
      leases.put(id, lease);
    }
  }

  private void resize(int change) {
    int newSize = size + change;
    complete = leases.size() == newSize;
    size = newSize;
  }

  private @Nullable ReadView viewIfOpen() {
    try {
      return store.view();
    } catch (IllegalStateException closed) {
      return null; // the member is stopping, or is a follower that has installed a snapshot
    }
  }
}
