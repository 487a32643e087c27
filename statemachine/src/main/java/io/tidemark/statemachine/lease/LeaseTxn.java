package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The leases as the entry being applied sees them: its own changes over the table's. The rows go
 * into the entry's batch, the table changes with {@link #publish}. Thread: apply.
 */
public final class LeaseTxn {
  private final WriteTxn txn;
  private final LeaseTable table;
  private final SingleKeyLeaseCache singleKeyCache;
  private final Map<Long, Optional<Lease>> pendingChanges = new LinkedHashMap<>();
  private final List<Long> granted = new ArrayList<>();
  private long clock;
  private int revoked;
  private int expired;

  public LeaseTxn(WriteTxn txn, LeaseTable table) {
    this.txn = txn;
    this.table = table;
    this.singleKeyCache = table.singleKeyCache();
    this.clock = table.clock();
  }

  /** The lease, or null if there is none. */
  public @Nullable Lease find(long id) {
    Optional<Lease> edit = pendingChanges.get(id);
    return edit != null ? edit.orElse(null) : table.find(id);
  }

  /** Whether a lease may be attached now. */
  public boolean exists(long id) {
    return find(id) != null;
  }

  /** Makes a lease that isn't there yet. */
  public void grant(long id, long ttlSeconds) {
    set(id, new Lease(ttlSeconds, Lease.NOT_LOGGED));
    if (!table.isRestored() || allKeysMatch(id, key -> false)) {
      singleKeyCache.onGrant(id);
    }
    granted.add(id);
  }

  /** Notes a renewal; an older one than is known changes nothing. Null if there is no lease. */
  public @Nullable Lease renew(long id, long renewedAt) {
    Lease lease = find(id);
    if (lease == null) {
      return null;
    }
    if (lease.renewedAt() >= renewedAt) {
      return lease;
    }
    Lease renewed = new Lease(lease.ttlSeconds(), renewedAt);
    set(id, renewed);
    return renewed;
  }

  /** The newest logged clock, this entry's included; it never goes back. */
  public void advanceClock(long to) {
    if (to > clock) {
      clock = to;
      txn.tablePut(SystemTable.META, LeaseSchema.CLOCK_KEY, LeaseSchema.encodeClock(to));
    }
  }

  /** Tests the keys that are attached to the lease in ascending order, until one fails. */
  public boolean allKeysMatch(long id, Predicate<ByteString> predicate) {
    List<ByteString> cached = singleKeyCache.get(id);
    return cached != null
        ? cached.stream().allMatch(predicate)
        : txn.allAttachedKeysMatch(id, predicate);
  }

  /** Removes a lease, deletes its keys and returns their number. */
  public int revoke(long id, boolean byExpiry) {
    List<ByteString> cached = singleKeyCache.get(id);
    if (cached != null) {
      cached.forEach(txn::delete);
    }
    int deleted = cached != null ? cached.size() : txn.deleteAttachedKeys(id);
    pendingChanges.put(id, Optional.empty());
    txn.tableDelete(SystemTable.LEASE, LeaseSchema.encodeId(id));
    singleKeyCache.onRevoke(id);
    revoked++;
    expired += byExpiry ? 1 : 0;
    return deleted;
  }

  /** Records that a put or a deletion has moved a key to another lease; 0 stands for none. */
  public void reattachKey(ByteString key, long from, long to) {
    if (from == to) {
      return;
    }
    if (from != 0) {

      singleKeyCache.onDetach(from, key);
    }
    if (to != 0) {

      singleKeyCache.onAttach(to, key);
    }
  }

  /** The table shows from now on what the entry did, which is committed; tells what that was. */
  public LeaseChanges publish() {
    boolean clockMoved = clock != table.clock();
    if (pendingChanges.isEmpty() && !clockMoved) {
      return LeaseChanges.NONE;
    }
    table.publish(pendingChanges, clock);
    return new LeaseChanges(
        clockMoved ? clock : LeaseChanges.CLOCK_UNCHANGED, granted, revoked, expired);
  }

  private void set(long id, Lease lease) {
    pendingChanges.put(id, Optional.of(lease));
    txn.tablePut(SystemTable.LEASE, LeaseSchema.encodeId(id), LeaseSchema.encodeLease(lease));
  }
}
