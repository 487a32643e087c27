package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory copy of the store's leases as of the last applied entry, without their attached
 * keys.
 *
 * <p>The apply thread updates it after each commit; any thread may read it. Iteration is weakly
 * consistent and may or may not reflect concurrent changes.
 */
public final class LeaseTable {
  private final Map<Long, Lease> leases = new ConcurrentHashMap<>();
  private final SingleKeyLeaseCache singleKeyCache = new SingleKeyLeaseCache();
  private volatile long clock;
  private boolean restored;

  private LeaseTable() {}

  /**
   * Loads the leases from a store. The cost is proportional to the number of leases, not of
   * attached keys.
   */
  public static LeaseTable load(MvccStore store) {
    LeaseTable table = new LeaseTable();
    try (ReadView view = store.view()) {
      LeaseReader.forEach(view, table.leases::put);
      table.clock = LeaseReader.clock(view);
      table.restored = view.tableGet(SystemTable.META, LeaseSchema.RESTORED_KEY) != null;
    }
    return table;
  }

  /** Returns the lease, or null if it does not exist. */
  public @Nullable Lease find(long id) {
    return leases.get(id);
  }

  public int size() {
    return leases.size();
  }

  /**
   * Returns the lease clock (the leader's elapsed milliseconds) as last recorded in the Raft log,
   * or 0 if it never was.
   */
  public long clock() {
    return clock;
  }

  /**
   * Returns whether the store was restored from a backup, whose keys may refer to leases that it
   * lacks. A lease granted with such an ID already has keys.
   */
  boolean isRestored() {
    return restored;
  }

  /**
   * Returns the cache of attached keys for leases with at most one. Confined to the apply thread.
   */
  SingleKeyLeaseCache singleKeyCache() {
    return singleKeyCache;
  }

  /**
   * Returns the lease's keys if they are cached, and otherwise an empty list. Used to prefetch the
   * keys that a revoke will delete. Must be called on the apply thread.
   */
  public List<ByteString> cachedKeys(long id) {
    List<ByteString> cached = singleKeyCache.get(id);
    return cached == null ? List.of() : cached;
  }

  /** Visits every lease in unspecified order. */
  public void forEach(BiConsumer<Long, Lease> visitor) {
    leases.forEach(visitor);
  }

  /**
   * Applies an entry's changes after its transaction has committed. Must be called on the apply
   * thread.
   */
  void publish(Map<Long, Optional<Lease>> changes, long newClock) {
    changes.forEach(
        (id, lease) ->
            lease.ifPresentOrElse(present -> leases.put(id, present), () -> leases.remove(id)));
    clock = newClock;
  }
}
