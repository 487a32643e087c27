package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.kv.ApplyBudget;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseTxn;

/**
 * Applies the lease commands of one log entry: grant, revoke, checkpoint and expiry. Confined to
 * the apply thread.
 */
final class LeaseApplier {
  private final ApplyLimits limits;
  private final long term;

  private final LeaseTxn leases;
  private final KvView kvView;

  private final KvCounters counters;
  private final ApplyBudget budget;
  private int expiredKeys;

  LeaseApplier(
      long term,
      ApplyLimits limits,
      LeaseTxn leases,
      KvView kvView,
      KvCounters counters,
      ApplyBudget budget) {
    this.budget = budget;
    this.limits = limits;

    this.counters = counters;
    this.term = term;

    this.leases = leases;
    this.kvView = kvView;
  }

  CommandResult grant(LeaseGrantRequest request) {
    if (request.getTTL() > limits.maxLeaseTtlSeconds()) {
      return new CommandResult.Rejected(EtcdError.LEASE_TTL_TOO_LARGE);
    }
    long id = request.getID();
    if (id == 0) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    if (leases.exists(id)) {
      return new CommandResult.Rejected(EtcdError.LEASE_EXIST);
    }
    // The API layer enforces a minimum TTL, so this clamp only guards against a malformed command.
    long ttl = Math.max(1, request.getTTL());
    leases.grant(id, ttl);
    LeaseGrantResponse response = LeaseGrantResponse.newBuilder().setID(id).setTTL(ttl).build();
    return success(ResponseEncoder.headerOnly(kvView.revision()).concat(response.toByteString()));
  }

  CommandResult revoke(long id) {
    if (!leases.exists(id)) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    int deleted = leases.revoke(id, false);
    counters.countDeletes(deleted);
    budget.count(deleted, 0);
    return success(ResponseEncoder.headerOnly(kvView.revision()));
  }

  CommandResult checkpoint(CheckpointLeasesRequest request) {
    if (request.getTerm() != term) {
      return new CommandResult.Rejected(EtcdError.LEADER_CHANGED);
    }
    request.getCheckpointsList().forEach(leases::checkpoint);
    return success(ByteString.EMPTY);
  }

  /**
   * Applies a lease expiry. Rejects it with "too many requests" once the entry has reached {@link
   * ApplyLimits#maxExpiredKeys}.
   */
  CommandResult expire(ExpireLeaseRequest expiry) {
    if (expiry.getTerm() != term) {
      return new CommandResult.Rejected(EtcdError.LEADER_CHANGED);
    }

    Lease lease = leases.find(expiry.getId());
    if (lease == null || lease.grantIndex() != expiry.getGrantIndex()) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    if (expiredKeys >= limits.maxExpiredKeys()) {
      return new CommandResult.Rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    int deleted = leases.revoke(expiry.getId(), true);
    counters.countDeletes(deleted);
    expiredKeys += deleted;
    return success(ByteString.EMPTY);
  }

  private CommandResult success(ByteString response) {
    return new CommandResult.Success(response, kvView.revision());
  }
}
