package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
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
 * Reads and changes leases while one log entry is applied. Changes go to the entry's write
 * transaction and are visible here at once, but reach the shared {@link LeaseTable} only in {@link
 * #publish}. Confined to the apply thread.
 */
public final class LeaseTxn {
  private final WriteTxn txn;
  private final long index;
  private final LeaseTable table;
  private final SingleKeyLeaseCache singleKeyCache;
  private final Map<Long, Optional<Lease>> pendingChanges = new LinkedHashMap<>();
  private final List<Long> granted = new ArrayList<>();
  private final List<Long> revoked = new ArrayList<>();
  private int expired;

  public LeaseTxn(WriteTxn txn, long index, LeaseTable table) {
    this.index = index;
    this.txn = txn;
    this.table = table;
    this.singleKeyCache = table.singleKeyCache();
  }

  /** Returns the lease, or null if it does not exist. */
  public @Nullable Lease find(long id) {
    Optional<Lease> edit = pendingChanges.get(id);
    return edit != null ? edit.orElse(null) : table.find(id, this::read);
  }

  private @Nullable Lease read(long id) {
    ByteString row = txn.tableGet(SystemTable.LEASE, LeaseSchema.encodeId(id));
    return row == null ? null : LeaseSchema.decodeLease(row);
  }

  public boolean exists(long id) {
    return find(id) != null;
  }

  /** Creates a lease. The ID must not be in use. */
  public void grant(long id, long ttlSeconds) {
    set(id, new Lease(ttlSeconds, index, Lease.NO_CHECKPOINT));
    if (!table.isRestored() || allKeysMatch(id, key -> false)) {
      singleKeyCache.onGrant(id);
    }
    granted.add(id);
  }

  /** Returns whether there is no lease, nor has this entry changed one. */
  public boolean isEmpty() {
    return table.size() == 0 && pendingChanges.isEmpty();
  }

  /** Records that keys may from now on refer to leases that the store lacks, as after a restore. */
  public void allowKeysWithoutLease() {
    txn.tablePut(SystemTable.META, LeaseSchema.RESTORED_KEY, ByteString.EMPTY);
    table.markRestored();
  }

  /** Creates a lease that another cluster has granted, or corrects its TTL. */
  public void copy(long id, long ttlSeconds) {
    Lease known = find(id);
    if (known == null) {
      granted.add(id);
    }
    if (known == null || known.ttlSeconds() != ttlSeconds) {
      set(id, new Lease(ttlSeconds, index, Lease.NO_CHECKPOINT));
    }
  }

  /** Removes a lease, if it exists, and leaves its keys as they are. */
  public void forget(long id) {
    if (exists(id)) {
      remove(id);
    }
  }

  /** Sets or removes a checkpoint, unless its lease has ended. */
  public void checkpoint(CheckpointLeasesRequest.Checkpoint checkpoint) {
    Lease lease = find(checkpoint.getId());
    if (lease != null && lease.grantIndex() == checkpoint.getGrantIndex()) {
      set(checkpoint.getId(), lease.withCheckpoint(checkpoint.getMillis()));
    }
  }

  /**
   * Returns whether all keys attached to the lease match. Tests them in ascending order and stops
   * at the first mismatch.
   */
  public boolean allKeysMatch(long id, Predicate<ByteString> predicate) {
    List<ByteString> cached = singleKeyCache.get(id);
    return cached != null
        ? cached.stream().allMatch(predicate)
        : txn.allAttachedKeysMatch(id, predicate);
  }

  /** Removes a lease and deletes its keys. Returns the number of deleted keys. */
  public int revoke(long id, boolean byExpiry) {
    List<ByteString> cached = singleKeyCache.get(id);
    if (cached != null) {
      cached.forEach(txn::delete);
    }
    int deleted = cached != null ? cached.size() : txn.deleteAttachedKeys(id);
    remove(id);
    expired += byExpiry ? 1 : 0;
    return deleted;
  }

  private void remove(long id) {
    pendingChanges.put(id, Optional.empty());
    txn.tableDelete(SystemTable.LEASE, LeaseSchema.encodeId(id));
    singleKeyCache.onRevoke(id);
    revoked.add(id);
  }

  /**
   * Records that a put or a delete has moved a key from one lease to another. A lease ID of 0 means
   * no lease.
   */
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

  /**
   * Publishes the entry's changes to the lease table and returns them. Must be called after the
   * entry's transaction has committed.
   */
  public LeaseChanges publish() {
    if (pendingChanges.isEmpty()) {
      return LeaseChanges.NONE;
    }
    table.publish(pendingChanges, granted.size() - revoked.size());
    return new LeaseChanges(granted, revoked, expired);
  }

  private void set(long id, Lease lease) {
    pendingChanges.put(id, Optional.of(lease));
    txn.tablePut(SystemTable.LEASE, LeaseSchema.encodeId(id), LeaseSchema.encodeLease(lease));
  }
}
