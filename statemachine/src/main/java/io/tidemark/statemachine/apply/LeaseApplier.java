package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.ApplyBudget;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseExpiry;
import io.tidemark.statemachine.lease.LeaseRenewals;
import io.tidemark.statemachine.lease.LeaseTxn;
import io.tidemark.statemachine.request.RequestValidator;
import java.nio.ByteBuffer;
import java.util.List;

/** Carries out the commands that are about leases. Thread: apply. */
final class LeaseApplier {
  /** After so many keys further expiries of the entry have to wait for the next. */
  private static final int MAX_EXPIRED_KEYS_PER_ENTRY = 2048;

  /** A lease with more keys than an entry may delete loses at most so many in each, then ends. */
  private static final int PARTIAL_EXPIRY_KEYS = 100_000;

  private static final int PREFETCH_BATCH_SIZE = 1_000;

  private final long term;
  private final WriteTxn txn;
  private final LeaseTxn leases;
  private final KvView kvView;
  private final ApplyBudget budget;
  private final KvCounters counters;
  private int expiredKeys;

  /**
   * Steps for one entry.
   *
   * @param term the entry's term
   */
  LeaseApplier(
      long term,
      WriteTxn txn,
      LeaseTxn leases,
      KvView kvView,
      ApplyBudget budget,
      KvCounters counters) {
    this.counters = counters;
    this.term = term;
    this.txn = txn;
    this.leases = leases;
    this.kvView = kvView;
    this.budget = budget;
  }

  CommandResult grant(LeaseGrantRequest request) {
    EtcdError error = RequestValidator.validateLeaseGrant(request);
    if (error != null) {
      return new CommandResult.Rejected(error);
    }
    long id = request.getID();
    if (id == 0) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    if (leases.exists(id)) {
      return new CommandResult.Rejected(EtcdError.LEASE_EXIST);
    }
    // Past the edge, only a command that no member of ours proposes has none.
    long ttl = Math.max(1, request.getTTL());
    leases.grant(id, ttl);
    return success(
        LeaseGrantResponse.newBuilder()
            .setHeader(header())
            .setID(id)
            .setTTL(ttl)
            .build()
            .toByteString());
  }

  CommandResult revoke(long id) {
    if (!leases.exists(id)) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    List<ByteString> attached = leases.keys(id, ApplyBudget.MAX_DELETED_KEYS + 1);
    boolean fits =
        attached.size() <= ApplyBudget.MAX_DELETED_KEYS
            && countKeysWithinBudget(attached) == attached.size();
    EtcdError error = fits ? budget.tryReserve(attached.size(), 0) : EtcdError.REQUEST_TOO_LARGE;
    if (error != null) {
      return new CommandResult.Rejected(error);
    }
    deleteKeys(id, attached);
    leases.revoke(id, false);
    return success(LeaseRevokeResponse.newBuilder().setHeader(header()).build().toByteString());
  }

  /** The response holds the granted TTL of each renewed lease, 8 bytes each; 0 for no lease. */
  CommandResult renew(LeaseRenewals renewals) {
    if (renewals.term() != term) {
      return new CommandResult.Rejected(EtcdError.LEADER_CHANGED);
    }
    leases.advanceClock(renewals.clock());
    ByteBuffer granted = ByteBuffer.allocate(renewals.renewals().size() * Long.BYTES);
    for (LeaseRenewals.Renewal renewal : renewals.renewals()) {
      Lease lease = leases.renew(renewal.id(), renewal.renewedAt());
      granted.putLong(lease == null ? 0 : lease.ttlSeconds());
    }
    return success(UnsafeByteOperations.unsafeWrap(granted.array()));
  }

  /** Refused with "too many requests" when the entry has deleted enough for one turn. */
  CommandResult expire(LeaseExpiry expiry) {
    if (expiry.term() != term) {
      return new CommandResult.Rejected(EtcdError.LEADER_CHANGED);
    }
    leases.advanceClock(expiry.clock());
    Lease lease = leases.find(expiry.id());
    if (lease == null || !expiry.isValidFor(lease)) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    if (expiredKeys >= MAX_EXPIRED_KEYS_PER_ENTRY) {
      return new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    List<ByteString> attached = leases.keys(expiry.id(), ApplyBudget.MAX_DELETED_KEYS + 1);
    int limit =
        attached.size() > ApplyBudget.MAX_DELETED_KEYS ? PARTIAL_EXPIRY_KEYS : attached.size();
    List<ByteString> candidates = attached.subList(0, limit);
    List<ByteString> deleted = candidates.subList(0, countKeysWithinBudget(candidates));
    if (budget.tryReserve(deleted.size(), 0) != null) {
      return new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    deleteKeys(expiry.id(), deleted);
    expiredKeys += deleted.size();
    if (deleted.size() < attached.size()) {
      leases.markExpiring(expiry.id());
      return new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    leases.revoke(expiry.id(), true);
    return success(ByteString.EMPTY);
  }

  /** How many of the keys, from the first on, one entry may delete with their values. */
  private int countKeysWithinBudget(List<ByteString> attached) {
    if (attached.size() <= ApplyBudget.SIZE_CHECK_KEY_THRESHOLD) {
      if (attached.size() > 1) {
        txn.prefetch(attached);
      }
      return attached.size();
    }
    long remainingBytes = ApplyBudget.MAX_REPLACED_BYTES;
    int count = 0;
    while (count < attached.size() && remainingBytes >= 0) {
      if (count % PREFETCH_BATCH_SIZE == 0) {
        txn.prefetch(
            attached.subList(count, Math.min(attached.size(), count + PREFETCH_BATCH_SIZE)));
      }
      remainingBytes -= kvView.valueBytes(KeyRange.single(attached.get(count)), Long.MAX_VALUE);
      count += remainingBytes >= 0 ? 1 : 0;
    }
    return count;
  }

  private void deleteKeys(long id, List<ByteString> attached) {
    counters.countDeletes(attached.size());
    for (ByteString key : attached) {
      txn.delete(key);
      leases.reattachKey(key, id, 0);
    }
  }

  private CommandResult success(ByteString response) {
    return new CommandResult.Success(response, kvView.revision());
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setRevision(kvView.revision()).build();
  }
}
