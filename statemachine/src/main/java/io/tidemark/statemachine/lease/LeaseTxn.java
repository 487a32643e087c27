package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The leases as the entry being applied sees them: its own changes over the table's. The rows go
 * into the entry's batch, the table changes with {@link #publish}. Thread: apply.
 */
public final class LeaseTxn {
  private final WriteTxn batch;
  private final LeaseTable table;
  private final SingleKeyLeaseCache loneKeys;
  private final Map<Long, Optional<Lease>> edits = new LinkedHashMap<>();
  private final List<Long> granted = new ArrayList<>();
  private long clock;
  private int revoked;
  private int expired;

  public LeaseTxn(WriteTxn batch, LeaseTable table) {
    this.batch = batch;
    this.table = table;
    this.loneKeys = table.loneKeys();
    this.clock = table.clock();
  }

  /** The lease, or null if there is none. */
  public @Nullable Lease find(long id) {
    Optional<Lease> edit = edits.get(id);
    return edit != null ? edit.orElse(null) : table.find(id);
  }

  /** Whether a lease may be attached now. */
  public boolean exists(long id) {
    return find(id) != null;
  }

  /** Makes a lease that isn't there yet. */
  public void grant(long id, long ttlSeconds) {
    set(id, new Lease(ttlSeconds, Lease.NOT_LOGGED));
    if (!table.isRestored() || keys(id, 1).isEmpty()) {
      loneKeys.granted(id);
    }
    granted.add(id);
  }

  /** What is left of the lease goes in later entries; nothing renews it any more. */
  public void beginEnd(long id) {
    Lease lease = find(id);
    if (lease != null) {
      set(id, new Lease(lease.ttlSeconds(), Lease.ENDING));
    }
  }

  /** Notes a renewal; an older one than is known changes nothing. Null if there is no lease. */
  public @Nullable Lease renew(long id, long renewedAt) {
    Lease lease = find(id);
    if (lease == null || lease.isEnding()) {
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
      batch.tablePut(SystemTable.META, LeaseSchema.CLOCK_KEY, LeaseSchema.clockRow(to));
    }
  }

  /** The keys that the lease holds now, ascending. */
  public List<ByteString> keys(long id) {
    return keys(id, Integer.MAX_VALUE);
  }

  /** As above, but no more than {@code max} of them. */
  public List<ByteString> keys(long id, int max) {
    List<ByteString> known = loneKeys.of(id);
    if (known != null) {
      return known;
    }
    List<ByteString> keys = new ArrayList<>();
    batch.tableScan(
        SystemTable.LEASE_KEY,
        LeaseSchema.idBytes(id),
        max,
        (attachment, nothing) -> keys.add(LeaseSchema.attachedKey(attachment)));
    return keys;
  }

  /** Ends a lease that holds no keys any more. */
  public void end(long id, boolean byExpiry) {
    edits.put(id, Optional.empty());
    batch.tableDelete(SystemTable.LEASE, LeaseSchema.idBytes(id));
    loneKeys.ended(id);
    revoked++;
    expired += byExpiry ? 1 : 0;
  }

  /** A key now belongs to another lease; 0 stands for none. */
  public void moved(ByteString key, long from, long to) {
    if (from == to) {
      return;
    }
    if (from != 0) {
      batch.tableDelete(SystemTable.LEASE_KEY, LeaseSchema.attachment(from, key));
      loneKeys.detached(from, key);
    }
    if (to != 0) {
      batch.tablePut(SystemTable.LEASE_KEY, LeaseSchema.attachment(to, key), ByteString.EMPTY);
      loneKeys.attached(to, key);
    }
  }

  /** The table shows from now on what the entry did, which is committed; tells what that was. */
  public LeaseChanges publish() {
    boolean clockMoved = clock != table.clock();
    if (edits.isEmpty() && !clockMoved) {
      return LeaseChanges.NONE;
    }
    table.publish(edits, clock);
    return new LeaseChanges(
        clockMoved ? clock : LeaseChanges.SAME_CLOCK, granted, revoked, expired);
  }

  private void set(long id, Lease lease) {
    edits.put(id, Optional.of(lease));
    batch.tablePut(SystemTable.LEASE, LeaseSchema.idBytes(id), LeaseSchema.row(lease));
  }
}
