package io.tidemark.statemachine.testing;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A simple reference model of the state machine and the store, which keeps a full sorted map for
 * each revision.
 */
public final class ReferenceStateMachine {
  /** The term of every entry. */
  public static final long TERM = 1;

  /** The key-value pairs at each revision. Revision 1 is the empty store. */
  final TreeMap<Long, NavigableMap<ByteString, KeyValue>> states = new TreeMap<>();

  private final TreeMap<Long, List<Change>> events = new TreeMap<>();
  private final Map<Long, Lease> leases = new TreeMap<>();
  private final Map<Long, Long> grantIndexes = new TreeMap<>();
  private long grants;
  private long compactRevision = -1;

  public ReferenceStateMachine() {
    states.put(1L, emptyState());
  }

  static NavigableMap<ByteString, KeyValue> emptyState() {
    return new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  }

  public long revision() {
    return states.lastKey();
  }

  public long compactRevision() {
    return compactRevision;
  }

  /** Returns the changes of each revision after {@code revision}. */
  public SortedMap<Long, List<Change>> eventsAfter(long revision) {
    return new TreeMap<>(events.tailMap(revision, false));
  }

  public CommandResult apply(Command command) {
    InternalRaftRequest m = command.toMessage();
    return switch (command.kind()) {
      case PUT -> put(m.getPut());
      case DELETE_RANGE -> deleteRange(m.getDeleteRange());
      case TXN -> txn(m.getTxn());
      case COMPACT -> compact(m.getCompact());
      case AUTO_COMPACT -> compact(m.getAutoCompact());
      case PUBLISH_MEMBER -> new CommandResult.Rejected(EtcdError.MEMBER_NOT_FOUND);
      case LEASE_GRANT -> leaseGrant(m.getLeaseGrant());
      case LEASE_REVOKE -> leaseRevoke(m.getLeaseRevoke());
      case CHECKPOINT_LEASES -> checkpointLeases(m.getCheckpointLeases());
      case EXPIRE_LEASE -> expireLease(m.getExpireLease());
      // Membership, alarms, feature levels and auth have tests of their own.
      default -> throw new UnsupportedOperationException("not modeled: " + command);
    };
  }

  private CommandResult put(PutRequest request) {
    EtcdError validationError = ReferenceTxn.validateRequest(request);
    if (validationError != null) {
      return new CommandResult.Rejected(validationError);
    }
    if (!canAttach(request.getLease())) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    ReferenceTxn txn = new ReferenceTxn(this);
    if (txn.requiresMissingKey(request)) {
      return new CommandResult.Rejected(EtcdError.KEY_NOT_FOUND);
    }
    MessageLite response = txn.put(request);
    return commit(txn, response);
  }

  private CommandResult deleteRange(DeleteRangeRequest request) {
    if (request.getKey().isEmpty()) {
      return new CommandResult.Rejected(EtcdError.EMPTY_KEY);
    }
    ReferenceTxn txn = new ReferenceTxn(this);
    MessageLite response = txn.delete(request);
    return commit(txn, response);
  }

  private CommandResult txn(TxnRequest request) {
    ReferenceTxn txn = new ReferenceTxn(this);
    EtcdError error = txn.validate(request);
    if (error != null) {
      return new CommandResult.Rejected(error);
    }
    MessageLite response = txn.run(request, true);
    return commit(txn, response);
  }

  private CommandResult compact(CompactionRequest request) {
    long revision = request.getRevision();
    if (revision <= compactRevision) {
      return new CommandResult.Rejected(EtcdError.COMPACTED);
    }
    if (revision > revision()) {
      return new CommandResult.Rejected(EtcdError.FUTURE_REV);
    }
    compactRevision = revision;
    CompactionResponse response =
        CompactionResponse.newBuilder().setHeader(header(revision())).build();
    return new CommandResult.Success(response.toByteString(), revision());
  }

  private CommandResult leaseGrant(LeaseGrantRequest request) {
    if (request.getTTL() > 9_000_000_000L) {
      return new CommandResult.Rejected(EtcdError.LEASE_TTL_TOO_LARGE);
    }
    if (request.getID() == 0) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    if (leases.containsKey(request.getID())) {
      return new CommandResult.Rejected(EtcdError.LEASE_EXIST);
    }
    leases.put(request.getID(), new Lease(request.getTTL(), 0));
    grantIndexes.put(request.getID(), ++grants);
    LeaseGrantResponse response =
        LeaseGrantResponse.newBuilder()
            .setHeader(header(revision()))
            .setID(request.getID())
            .setTTL(request.getTTL())
            .build();
    return new CommandResult.Success(response.toByteString(), revision());
  }

  private CommandResult leaseRevoke(LeaseRevokeRequest request) {
    if (leases.remove(request.getID()) == null) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    deleteKeysOf(request.getID());
    LeaseRevokeResponse response =
        LeaseRevokeResponse.newBuilder().setHeader(header(revision())).build();
    return new CommandResult.Success(response.toByteString(), revision());
  }

  private CommandResult checkpointLeases(CheckpointLeasesRequest request) {
    if (request.getTerm() != TERM) {
      return new CommandResult.Rejected(EtcdError.LEADER_CHANGED);
    }
    for (CheckpointLeasesRequest.Checkpoint checkpoint : request.getCheckpointsList()) {
      if (checkpoint.getGrantIndex() == grantIndex(checkpoint.getId())) {
        leases.computeIfPresent(
            checkpoint.getId(), (id, lease) -> new Lease(lease.ttl(), checkpoint.getMillis()));
      }
    }
    return new CommandResult.Success(ByteString.EMPTY, revision());
  }

  private CommandResult expireLease(ExpireLeaseRequest expiry) {
    if (expiry.getTerm() != TERM) {
      return new CommandResult.Rejected(EtcdError.LEADER_CHANGED);
    }
    if (!leases.containsKey(expiry.getId())
        || expiry.getGrantIndex() != grantIndex(expiry.getId())) {
      return new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND);
    }
    leases.remove(expiry.getId());
    deleteKeysOf(expiry.getId());
    return new CommandResult.Success(ByteString.EMPTY, revision());
  }

  private void deleteKeysOf(long lease) {
    ReferenceTxn txn = new ReferenceTxn(this);
    for (KeyValue kv : state(revision()).values()) {
      if (kv.getLease() == lease) {
        txn.delete(DeleteRangeRequest.newBuilder().setKey(kv.getKey()).build());
      }
    }
    commit(txn, DeleteRangeRequest.getDefaultInstance());
  }

  boolean canAttach(long lease) {
    return lease == 0 || leases.containsKey(lease);
  }

  /** Returns all leases by ID. */
  public Map<Long, Lease> leases() {
    return leases;
  }

  /** Returns the keys attached to a lease, in ascending order. */
  public List<ByteString> leaseKeys(long lease) {
    return state(revision()).values().stream()
        .filter(kv -> kv.getLease() == lease)
        .map(KeyValue::getKey)
        .toList();
  }

  /** Returns a number that is unique to the grant of a lease, or -1 if it does not exist. */
  public long grantIndex(long id) {
    return leases.containsKey(id) ? grantIndexes.getOrDefault(id, -1L) : -1;
  }

  /** A lease's TTL in seconds and its checkpoint, or 0 if there is none. */
  public record Lease(long ttl, long checkpoint) {}

  /** Executes a range outside a transaction. */
  public CommandResult range(RangeRequest request) {
    long revision = request.getRevision() <= 0 ? revision() : request.getRevision();
    if (revision > revision()) {
      return new CommandResult.Rejected(EtcdError.FUTURE_REV);
    }
    if (revision < compactRevision) {
      return new CommandResult.Rejected(EtcdError.COMPACTED);
    }
    RangeResponse response = ReferenceRange.execute(request, state(revision), revision());
    return new CommandResult.Success(response.toByteString(), revision());
  }

  /** Returns the key-value pairs at a revision. Revision 0 is empty, like revision 1. */
  NavigableMap<ByteString, KeyValue> state(long revision) {
    @Nullable NavigableMap<ByteString, KeyValue> state = states.get(Math.max(1, revision));
    if (state == null) {
      throw new AssertionError("no revision " + revision);
    }
    return state;
  }

  private CommandResult commit(ReferenceTxn txn, MessageLite response) {
    if (!txn.changes().isEmpty()) {
      long revision = revision() + 1;
      states.put(revision, txn.kvs());
      events.put(revision, new ArrayList<>(txn.changes()));
    }
    return new CommandResult.Success(response.toByteString(), revision());
  }

  static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }
}
