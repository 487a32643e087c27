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
  private static final int EXPIRED_KEYS_MAX = 2048;

  /** A lease with more keys than an entry may delete loses at most so many in each, then ends. */
  private static final int PART_KEYS = 100_000;

  private static final int PREFETCHED_KEYS = 1_000;

  private final long term;
  private final WriteTxn batch;
  private final LeaseTxn leases;
  private final KvView keys;
  private final ApplyBudget room;
  private final KvCounters counters;
  private int expiredKeys;

  /**
   * Steps for one entry.
   *
   * @param term the entry's term
   */
  LeaseApplier(
      long term,
      WriteTxn batch,
      LeaseTxn leases,
      KvView keys,
      ApplyBudget room,
      KvCounters counters) {
    this.counters = counters;
    this.term = term;
    this.batch = batch;
    this.leases = leases;
    this.keys = keys;
    this.room = room;
  }

  CommandResult grant(LeaseGrantRequest request) {
    EtcdError wrong = RequestValidator.leaseGrant(request);
    if (wrong != null) {
      return new CommandResult.Rejected(wrong);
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
    return done(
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
    List<ByteString> attached = leases.keys(id, ApplyBudget.DELETED_KEYS_MAX + 1);
    boolean fits =
        attached.size() <= ApplyBudget.DELETED_KEYS_MAX && fitting(attached) == attached.size();
    EtcdError refusal = fits ? room.take(attached.size(), 0) : EtcdError.REQUEST_TOO_LARGE;
    if (refusal != null) {
      return new CommandResult.Rejected(refusal);
    }
    delete(id, attached);
    leases.end(id, false);
    return done(LeaseRevokeResponse.newBuilder().setHeader(header()).build().toByteString());
  }

  /** The response holds the granted TTL of each renewed lease, 8 bytes each; 0 for no lease. */
  CommandResult renew(LeaseRenewals renewals) {
    if (renewals.term() != term) {
      return new CommandResult.Rejected(EtcdError.LEADER_CHANGED);
    }
    leases.advanceClock(renewals.clock());
    ByteBuffer granted = ByteBuffer.allocate(renewals.renewals().size() * Long.BYTES);
    for (LeaseRenewals.Renewal renewal : renewals.renewals()) {
      Lease lease = leases.renew(renewal.id(), renewal.at());
      granted.putLong(lease == null ? 0 : lease.ttlSeconds());
    }
    return done(UnsafeByteOperations.unsafeWrap(granted.array()));
  }

  /** Refused with "too many requests" when the entry has deleted enough for one turn. */
  CommandResult expire(LeaseExpiry expiry) {
    if (expiry.term() != term) {
      return new CommandResult.Rejected(EtcdError.LEADER_CHANGED);
    }
    leases.advanceClock(expiry.clock());
    Lease lease = leases.find(expiry.id());
    if (lease == null || !expiry.holdsFor(lease)) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    if (expiredKeys >= EXPIRED_KEYS_MAX) {
      return new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    List<ByteString> attached = leases.keys(expiry.id(), ApplyBudget.DELETED_KEYS_MAX + 1);
    int most = attached.size() > ApplyBudget.DELETED_KEYS_MAX ? PART_KEYS : attached.size();
    List<ByteString> part = attached.subList(0, most);
    List<ByteString> deleted = part.subList(0, fitting(part));
    if (room.take(deleted.size(), 0) != null) {
      return new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    delete(expiry.id(), deleted);
    expiredKeys += deleted.size();
    if (deleted.size() < attached.size()) {
      leases.beginEnd(expiry.id());
      return new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    leases.end(expiry.id(), true);
    return done(ByteString.EMPTY);
  }

  /** How many of the keys, from the first on, one entry may delete with their values. */
  private int fitting(List<ByteString> attached) {
    if (attached.size() <= ApplyBudget.FEW_KEYS) {
      if (attached.size() > 1) {
        batch.prefetch(attached);
      }
      return attached.size();
    }
    long left = ApplyBudget.REPLACED_BYTES_MAX;
    int count = 0;
    while (count < attached.size() && left >= 0) {
      if (count % PREFETCHED_KEYS == 0) {
        batch.prefetch(attached.subList(count, Math.min(attached.size(), count + PREFETCHED_KEYS)));
      }
      left -= keys.valueBytes(KeyRange.single(attached.get(count)), Long.MAX_VALUE);
      count += left >= 0 ? 1 : 0;
    }
    return count;
  }

  private void delete(long id, List<ByteString> attached) {
    counters.countDeletes(attached.size());
    for (ByteString key : attached) {
      batch.delete(key);
      leases.moved(key, id, 0);
    }
  }

  private CommandResult done(ByteString response) {
    return new CommandResult.Success(response, keys.revision());
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setRevision(keys.revision()).build();
  }
}
