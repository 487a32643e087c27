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
 * The leases of a store as of its last entry, in memory, without their keys.
 *
 * <p>Written by the apply thread after each commit; any thread may read. A walk is weakly
 * consistent: it may miss or show what changes meanwhile.
 */
public final class LeaseTable {
  private final Map<Long, Lease> leases = new ConcurrentHashMap<>();
  private final SingleKeyLeaseCache singleKeyCache = new SingleKeyLeaseCache();
  private volatile long clock;
  private boolean restored;

  private LeaseTable() {}

  /** Reads the leases of a store; its cost grows with their number, not with that of their keys. */
  public static LeaseTable load(MvccStore store) {
    LeaseTable table = new LeaseTable();
    try (ReadView view = store.view()) {
      LeaseReader.forEach(view, table.leases::put);
      table.clock = LeaseReader.clock(view);
      table.restored = view.tableGet(SystemTable.META, LeaseSchema.RESTORED_KEY) != null;
    }
    return table;
  }

  /** The lease, or null if there is none. */
  public @Nullable Lease find(long id) {
    return leases.get(id);
  }

  /** Number of leases. */
  public int size() {
    return leases.size();
  }

  /** The newest clock that the log holds, in milliseconds; 0 before the first. */
  public long clock() {
    return clock;
  }

  /** Whether a new lease may hold keys already. */
  boolean isRestored() {
    return restored;
  }

  /** Thread: apply. */
  SingleKeyLeaseCache singleKeyCache() {
    return singleKeyCache;
  }

  /**
   * The keys that a lease holds, as far as that is known without asking the store: a hint of what
   * will be read. Thread: apply.
   */
  public List<ByteString> cachedKeys(long id) {
    List<ByteString> cached = singleKeyCache.get(id);
    return cached == null ? List.of() : cached;
  }

  /** Visits every lease in no order. */
  public void forEach(BiConsumer<Long, Lease> visitor) {
    leases.forEach(visitor);
  }

  /** Takes over what an entry changed, once it is committed. Thread: apply. */
  void publish(Map<Long, Optional<Lease>> changes, long newClock) {
    changes.forEach(
        (id, lease) ->
            lease.ifPresentOrElse(present -> leases.put(id, present), () -> leases.remove(id)));
    clock = newClock;
  }
}
