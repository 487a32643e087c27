package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.lease.LeaseTable;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Collects the single keys that an entry's commands may read, so that one RocksDB multi-get can
 * prefetch them. Includes both branches of a transaction, because its compares have not been
 * evaluated yet.
 */
public final class PrefetchKeyCollector implements Command.Visitor<PrefetchKeyCollector> {
  /** An entry may name many more keys than its limits let it use. */
  private static final int MAX_KEYS = 8_192;

  private final NavigableSet<ByteString> keys = new TreeSet<>(KeyComparator::compare);

  private final LeaseTable leases;

  private PrefetchKeyCollector(LeaseTable leases) {
    this.leases = leases;
  }

  /**
   * Returns the single keys that the commands refer to, and the cached keys of the leases that they
   * revoke or expire.
   */
  public static Collection<ByteString> collect(List<Command> commands, LeaseTable leases) {
    PrefetchKeyCollector collector = new PrefetchKeyCollector(leases);
    for (Command command : commands) {
      if (collector.keys.size() < MAX_KEYS) {
        command.accept(collector);
      }
    }
    return collector.keys;
  }

  @Override
  public PrefetchKeyCollector put(Command.Put put) {
    return addIfSingleKey(put.request().getKey(), ByteString.EMPTY);
  }

  @Override
  public PrefetchKeyCollector deleteRange(Command.DeleteRange deleteRange) {
    return addIfSingleKey(deleteRange.request().getKey(), deleteRange.request().getRangeEnd());
  }

  @Override
  public PrefetchKeyCollector txn(Command.Txn txn) {
    return txn(txn.request());
  }

  @Override
  public PrefetchKeyCollector compact(Command.Compact compact) {
    return this;
  }

  @Override
  public PrefetchKeyCollector autoCompact(Command.AutoCompact compact) {
    return this;
  }

  @Override
  public PrefetchKeyCollector changeMembers(Command.ChangeMembers change) {
    return this;
  }

  @Override
  public PrefetchKeyCollector publishMember(Command.PublishMember publish) {
    return this;
  }

  @Override
  public PrefetchKeyCollector auth(Command.Auth auth) {
    return this;
  }

  @Override
  public PrefetchKeyCollector authenticated(Command.Authenticated authenticated) {
    return authenticated.command().accept(this);
  }

  @Override
  public PrefetchKeyCollector alarm(Command.Alarm alarm) {
    return this;
  }

  @Override
  public PrefetchKeyCollector changePolicy(Command.ChangePolicy change) {
    return this;
  }

  @Override
  public PrefetchKeyCollector leaseGrant(Command.LeaseGrant grant) {
    return this;
  }

  @Override
  public PrefetchKeyCollector raiseAlarm(Command.RaiseAlarm alarm) {
    return this;
  }

  @Override
  public PrefetchKeyCollector leaseRevoke(Command.LeaseRevoke revoke) {
    return addLeaseKeys(revoke.request().getID());
  }

  @Override
  public PrefetchKeyCollector raiseFeatureLevel(Command.RaiseFeatureLevel raise) {
    return this;
  }

  @Override
  public PrefetchKeyCollector downgrade(Command.Downgrade downgrade) {
    return this;
  }

  @Override
  public PrefetchKeyCollector renewLeases(Command.RenewLeases renew) {
    return this;
  }

  @Override
  public PrefetchKeyCollector expireLease(Command.ExpireLease expire) {
    return addLeaseKeys(expire.expiry().id());
  }

  private PrefetchKeyCollector addLeaseKeys(long lease) {
    keys.addAll(leases.cachedKeys(lease));
    return this;
  }

  private PrefetchKeyCollector txn(TxnRequest request) {
    for (Compare compare : request.getCompareList()) {
      addIfSingleKey(compare.getKey(), compare.getRangeEnd());
    }
    request.getSuccessList().forEach(this::addOperation);
    request.getFailureList().forEach(this::addOperation);
    return this;
  }

  private PrefetchKeyCollector addOperation(RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE ->
          addIfSingleKey(
              operation.getRequestRange().getKey(), operation.getRequestRange().getRangeEnd());
      case REQUEST_PUT -> addIfSingleKey(operation.getRequestPut().getKey(), ByteString.EMPTY);
      case REQUEST_DELETE_RANGE ->
          addIfSingleKey(
              operation.getRequestDeleteRange().getKey(),
              operation.getRequestDeleteRange().getRangeEnd());
      case REQUEST_TXN -> txn(operation.getRequestTxn());
      case REQUEST_NOT_SET -> this;
    };
  }

  private PrefetchKeyCollector addIfSingleKey(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty() && !key.isEmpty()) {
      keys.add(key);
    }
    return this;
  }
}
